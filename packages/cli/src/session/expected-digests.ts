/** Parser for the value of `--expect`: a digest, a checksum tool's output, or a checksum file. */
import { stat } from 'node:fs/promises'
import { basename, relative, resolve } from 'node:path'
import { parseDigest, parseSums, type Sum } from '@cairn/blocks'
import { ifExists, readText } from '@cairn/blocks/node'
import type { Expect } from '@cairn/client'
import { CairnError } from '@cairn/core'

/**
 * Accepts a digest, a tool's output for one file (whatever its name there), or `@FILE`. That file may be
 * inside the directory without listing itself.
 * @param path the path being put
 * @throws CairnError BAD_REQUEST
 */
export async function expectedOf(text: string, path: string): Promise<Expect> {
  const name = path === '-' ? '-' : basename(resolve(path))
  if (!text.startsWith('@')) {
    const sums = await pasted(text)
    const [only] = sums
    return sums.length === 1 && only !== undefined ? `${only.name}:${only.hex}` : { sums: text, name }
  }
  const file = text.slice(1)
  const sums = await readText(file, { names: true })
  return path === '-' ? { sums, name } : { sums, name, except: relative(resolve(path), resolve(file)) }
}

async function pasted(text: string): Promise<Pick<Sum, 'name' | 'hex'>[]> {
  try {
    return [parseDigest(text)]
  } catch (error) {
    try {
      return parseSums(text)
    } catch {
      if ((await ifExists(stat(text))) === undefined) throw error
      throw new CairnError('BAD_REQUEST', `${text} is a file, and a digest was expected`, {
        hint: `for a checksum file, use --expect @${text}`
      })
    }
  }
}
