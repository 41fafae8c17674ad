/** What stands after `--expect`, in the forms that people have at hand. */
import { stat } from 'node:fs/promises'
import { basename, relative, resolve } from 'node:path'
import { parseDigest, parseSums, type Sum } from '@cairn/blocks'
import type { Expect } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { ifThere, readText } from './text-file.ts'

/**
 * A digest, or what a tool prints of one file, which may have another name here; of `@FILE` what is in it.
 * That file may lie in the directory and not be listed itself.
 *
 * @param path of what is put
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
      if ((await ifThere(stat(text))) === undefined) throw error
      throw new CairnError('BAD_REQUEST', `${text} is a file, and a digest was expected`, {
        hint: `of a file of checksums: --expect @${text}`
      })
    }
  }
}
