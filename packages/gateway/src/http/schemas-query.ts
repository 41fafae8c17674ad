/** Schemas of simple query strings. Unknown parameters are ignored. */
import * as z from 'zod'

const TEXT_MAX = 4_096
const text = z.string().max(TEXT_MAX).exactOptional()
/** Whatever it says: `?force`, `?force=1`. */
const flag = text

export const QUERIES = {
  unpin: z.object({
    name: text.describe('the label of the pin that is meant, where there are several'),
    all: flag.describe('if it is there, all pins of the CID go')
  }),
  refs: z.object({ owner: text.describe('self, or the id of a key'), name: text }),
  ref: z.object({ latest: text.describe('1: a majority of the voters is asked') }),
  scrub: z.object({ network: flag.describe('if it is there, all members read their disks') }),
  leave: z.object({ force: flag.describe('if it is there, nothing is handed over') })
}
