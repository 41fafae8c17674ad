/** Schemas of simple query strings. Unknown parameters are ignored. */
import * as z from 'zod'

const TEXT_MAX = 4_096
const text = z.string().max(TEXT_MAX).exactOptional()
/** True if present, whatever its value: `?force`, `?force=1`. */
const flag = text

const deltas = text.describe('1: the caller reads buckets with deltas; otherwise they are folded first')

export const QUERIES = {
  unpin: z.object({
    name: text.describe('label of the pin, if the CID has several'),
    all: flag.describe('if present, removes all pins of the CID')
  }),
  refs: z.object({
    owner: text.describe('self, or the id of a key'),
    name: text,
    metadataKey: text.describe('only names with this metadata key'),
    deltas
  }),
  ref: z.object({ latest: text.describe('1: read from a quorum of the voters'), deltas }),
  scrub: z.object({ network: flag.describe('if present, all nodes scrub their disks') }),
  revocation: z.object({ force: flag.describe('if present, goes ahead although most nodes do not answer') }),
  leave: z.object({ force: flag.describe('if present, leaves without handing over data') })
}
