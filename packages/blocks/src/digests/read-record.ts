/** The reader of digest records (`record.ts`). A web page loads it only when it looks up digests. */
import type { CID } from 'multiformats/cid'
import { parseCid } from '../dag/cid.ts'
import { badDag } from '../dag/dag-pb.ts'
import type { Sum } from './checksum-line.ts'
import { parseSum } from './parse-sum.ts'
import { type Digested, RECORD_HEADER } from './record.ts'

/** Line length limit, far above a fully escaped path of 4,096 bytes. */
const LINE_CHARS_MAX = 1024 * 1024

/** Streams the files of a record. @throws CairnError BAD_DAG if it is malformed */
export async function* readRecord(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>
): AsyncGenerator<Digested, void> {
  let pending: { cid: CID; size: number; sums: Sum[] } | undefined
  let first = true
  for await (const line of linesOf(source)) {
    if (first) {
      if (`${line}\n` !== RECORD_HEADER) badDag('not a digest record that this version can read')
      first = false
    } else if (line.startsWith('# ')) {
      if (pending?.sums.length) yield digestedOf(pending)
      pending = { ...headOf(line), sums: [] }
    } else {
      const sum = parseSum(line)
      if (pending === undefined || sum === undefined) return badDag('a digest record has an invalid line')
      pending.sums.push(sum)
    }
  }
  if (first) badDag('an empty digest record')
  if (pending?.sums.length) yield digestedOf(pending)
}

function headOf(line: string): { cid: CID; size: number } {
  const [, cid = '', size = ''] = /^# (\w+) (\d{1,16})$/.exec(line) ?? []
  if (cid === '') badDag('a digest record has an invalid file header')
  return { cid: parseCid(cid), size: Number(size) }
}

function digestedOf({ cid, size, sums }: { cid: CID; size: number; sums: readonly Sum[] }): Digested {
  const path = sums[0]?.path
  if (path === undefined || sums.some((sum) => sum.path !== path))
    badDag('a digest record mixes the lines of different files')
  return { path, cid, size, digests: Object.fromEntries(sums.map(({ name, hex }) => [name, hex])) }
}

async function* linesOf(source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
  let rest = ''
  for await (const bytes of source) {
    const lines = (rest + decoded(decoder, bytes)).split('\n')
    rest = lines.pop() as string
    if (rest.length > LINE_CHARS_MAX) badDag('a digest record has a line that is too long')
    yield* lines
  }
  if (rest !== '') badDag('a digest record is truncated')
}

function decoded(decoder: TextDecoder, bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes, { stream: true })
  } catch {
    return badDag('a digest record is not valid UTF-8')
  }
}
