/** Clusters created by earlier releases (`test/fixtures/released`), and manifests of their contents. */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '@cairn/client'
import { ROOT } from '../structure/tree.ts'
import { clientOf, met, type Node, type StartOptions, type World } from './nodes.ts'
import { unpack } from './tar.ts'

/**
 * `COMMIT.tar.gz` is the data directory of `cairn cluster start 3`, and `COMMIT-friends.tar.gz` has those of
 * a network of friends. The `.txt` file of the same name lists the contents.
 */
export const FIXTURES = join(ROOT, 'test', 'fixtures', 'released')
/** The ports that the release used may be taken. */
const FLAGS = ['--listen', '127.0.0.1:0', '--repair-delay', '1s']

/** `SHA256  PATH` of each file, sorted by path. */
export type Content = string[]

export interface Release {
  /** The data directory of the CLI, which has the user's keys. */
  home: string
  nodes: [Node, ...Node[]]
  /** The lines of the manifest, by the title of their `== TITLE` section. */
  sections: Map<string, string[]>
  /** The sections that list files, by name or CID. */
  contents: Map<string, Content>
}

/** Copies a release's cluster into the test's directory, and reads its manifest. */
export async function unpackRelease(world: World, commit: string): Promise<Omit<Release, 'nodes'>> {
  await unpack(join(FIXTURES, `${commit}.tar.gz`), world.folder)
  const manifest = await readFile(join(FIXTURES, `${commit}.txt`), 'utf8')
  const sections = new Map(
    manifest.split(/^== /m).map((section) => {
      const [title = '', ...lines] = section.trimEnd().split('\n')
      return [title, lines] as const
    })
  )
  const contents = new Map([...sections].filter(([, [first = '']]) => /^[0-9a-f]{64} {2}/.test(first)))
  return { home: join(world.folder, 'home'), sections, contents }
}

/** Starts the current code on a copy of a release's cluster. */
export async function startRelease(world: World, commit: string, more: string[] = []): Promise<Release> {
  const unpacked = await unpackRelease(world, commit)
  const nodes = await startHomes(world, join('home', 'cluster'), ['n1', 'n2', 'n3'], { flags: more })
  return { ...unpacked, nodes }
}

/** Starts unpacked data directories. As in `cairn cluster start`, they rejoin with an invite of the first. */
export async function startHomes(
  world: World,
  folder: string,
  [founder, ...rest]: readonly [string, ...string[]],
  more: StartOptions
): Promise<Release['nodes']> {
  const options = { ...more, flags: [...FLAGS, ...(more.flags ?? [])] }
  const first = await world.start(join(folder, founder), options)
  const invite = await clientOf([first]).invite()
  const others = rest.map((name) => world.start(join(folder, name), { ...options, join: invite }))
  const nodes: Release['nodes'] = [first, ...(await Promise.all(others))]
  await met(nodes)
  return nodes
}

export async function secretsOf(home: string): Promise<Uint8Array[]> {
  return [Buffer.from((await readFile(join(home, 'keys', 'secret'), 'utf8')).trim(), 'hex')]
}

/** Reads every byte below a name or a CID. */
export async function contentOf(client: Client, where: string): Promise<Content> {
  const files: { path: string; line: string }[] = []
  for await (const entry of client.content.getTree(where)) {
    if (entry.type !== 'file') continue
    const hash = createHash('sha256')
    for await (const chunk of entry.content as AsyncIterable<Uint8Array>) hash.update(chunk)
    const path = entry.path.join('/') || where
    files.push({ path, line: `${hash.digest('hex')}  ${path}` })
  }
  return files
    .sort((a, b) => Buffer.compare(Buffer.from(a.path), Buffer.from(b.path)))
    .map(({ line }) => line)
}
