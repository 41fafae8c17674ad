/** The manual's JavaScript programs, in a directory where both packages are installed. */
import { execFile } from 'node:child_process'
import { cp, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { serveNode } from '@cairn/gateway'
import { createNode } from '@cairn/node'
import * as assert from 'uvu/assert'
import { ROOT } from '../structure/tree.ts'
import { finished } from '../support/installed.ts'
import { packOnce } from '../support/packed.ts'
import { isAsShown, stepsOf } from '../support/pages.ts'

const PROGRAM = /^```js\n\/\/ (\S+)\n([\s\S]*?)^```$/gm

/** A page's `node FILE`, with the output that it shows. */
export interface NodeRun {
  file: string
  shown: string
}

/** The text of each program of a page, by the file name in its first line. */
export function programsOf(page: string): Map<string, string> {
  return new Map([...page.matchAll(PROGRAM)].map(([, name = '', text = '']) => [name, text]))
}

export function nodeRunsOf(page: string): NodeRun[] {
  return stepsOf(page.replace(/<!-- page not run[^>]*-->/, '')).flatMap((step) => {
    if (step.type !== 'command' || !step.command.startsWith('node ')) return []
    return [{ file: step.command.slice('node '.length), shown: step.shown ?? '' }]
  })
}

/** A directory with these files, and with the packages as npm would install them. */
export async function withPrograms(
  files: ReadonlyMap<string, string>,
  work: (folder: string) => Promise<void>
): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-application-'))
  try {
    const installed = join(folder, 'node_modules', 'cairn-store')
    const { store, client } = await packOnce(folder)
    await cp(store.folder, installed, { recursive: true })
    await cp(client.folder, join(folder, 'node_modules', 'cairn-client'), { recursive: true })
    await symlink(join(ROOT, 'packages/store/node_modules'), join(installed, 'node_modules'))
    const multiformats = join('node_modules', 'multiformats')
    await symlink(join(ROOT, 'packages/client', multiformats), join(folder, multiformats))
    for (const [name, text] of files) {
      await mkdir(dirname(join(folder, name)), { recursive: true })
      await writeFile(join(folder, name), text)
    }
    await work(folder)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Runs the programs in order, with what the guide assumes: a running node, and a folder to back up. */
export async function mustRunAsShown(folder: string, runs: readonly NodeRun[]): Promise<void> {
  const node = await createNode({ home: ':memory:' })
  const { url, close } = await serveNode(node, { onStop: () => {} })
  try {
    await mkdir(join(folder, 'Letters'))
    await writeFile(join(folder, 'Letters', 'ann.txt'), 'Dear Ann')
    const local = { CAIRN_HOME: join(folder, 'home'), CAIRN_NODE: url }
    const env = { ...process.env, ...local, CAIRN_URL: url, CAIRN_TOKEN: node.token }
    for (const { file, shown } of runs) {
      const { stdout } = await promisify(execFile)(process.execPath, [file], { cwd: folder, env })
      assert.ok(isAsShown(shown, stdout), `${file} printed\n${stdout}`)
    }
  } finally {
    await close()
    await node.stop()
  }
}

/** The compiler's errors, without positions, in those of the files that import one of the packages. */
export async function typeErrorsOf(cwd: string, files: ReadonlyMap<string, string>): Promise<string[]> {
  const users = [...files].filter(([, text]) => text.includes("'cairn-")).map(([name]) => name)
  // The compiler does not know the type of a service worker's `self`.
  const checked = users.filter((name) => name !== 'service-worker.js')
  const flags = '--ignoreConfig --noEmit --checkJs --strict false --module nodenext --target es2022'
  const types = ['--types', 'node', '--typeRoots', join(ROOT, 'node_modules', '@types')]
  const tsc = join(ROOT, 'node_modules', '.bin', 'tsc')
  const { code, stdout, stderr } = await finished(tsc, [...flags.split(' '), ...types, ...checked], { cwd })
  const errors = stdout.split('\n').filter((line) => line !== '')
  assert.is(code === 0, errors.length === 0, stderr)
  return errors.map((line) => line.replace(/\(\d+,\d+\): error TS\d+/, ''))
}

/** The program of a package's README, which reaches its node at the usual address. */
export function readmeProgramOf(readme: string): string {
  const program = /^```js\n([\s\S]*?)^```$/m.exec(readme)?.[1] ?? ''
  return program.replace("'http://127.0.0.1:7401'", 'process.env.CAIRN_URL')
}
