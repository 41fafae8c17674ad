/** The output of `npm run pack`, built once for all test files of a run. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../structure/tree.ts'
import { eventually, SLOW_POLL_MS } from './eventually.ts'
import { type Exit, finished } from './installed.ts'

export const REPOSITORY = 'https://example.org/us/cairn.git'
/** Packing takes a minute if it must compile the types. */
const PACK_MS = 400_000

interface Package {
  tarball: string
  /** The contents of the tarball. Other tests read them too. */
  folder: string
}

/** @param fallback the folder to build in if the file runs without the test runner */
export async function packOnce(fallback: string): Promise<{ store: Package; client: Package }> {
  const out = join(process.env.TEST_RUN_FOLDER ?? fallback, 'packed')
  const result = join(out, 'result.json')
  const isFirst = mkdirSync(out, { recursive: true }) !== undefined
  if (isFirst) {
    const pack = [...process.execArgv, 'scripts/pack.ts', '--out', out, '--repository', REPOSITORY]
    writeFileSync(`${result}.part`, JSON.stringify(await finished(process.execPath, pack, { cwd: ROOT })))
    renameSync(`${result}.part`, result)
  }
  await eventually('another test has packed', PACK_MS, () => existsSync(result) || undefined, SLOW_POLL_MS)
  const { code, stdout, stderr } = JSON.parse(readFileSync(result, 'utf8')) as Exit
  if (code !== 0) throw new Error(`npm run pack ended with ${code}: ${stdout}${stderr}`)
  const tarball = stdout.trim()
  return {
    store: { tarball, folder: join(out, 'package') },
    client: { tarball: tarball.replace('cairn-store-', 'cairn-client-'), folder: join(out, 'client') }
  }
}
