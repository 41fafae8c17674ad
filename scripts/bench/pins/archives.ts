/** The archives of a network whose nodes are stopped. */
import { cp, link, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { type KnownRef, readState, refId } from '@cairn/core'
import { ARCHIVE_FOLDER, type ArchiveStore, openArchive, verifier } from '@cairn/node'
import { run } from '../daemons.ts'
import { figure, progress } from '../mark/report.ts'
import type { Base } from './base.ts'
import { homeOf, NODES } from './cluster.ts'
import { type FilledRefs, fillArchive } from './fill.ts'

export const archiveOf = ({ directory }: Base, node: number): string =>
  join(homeOf(directory, node), 'refs', ARCHIVE_FOLDER)

export async function withArchive<T>(
  base: Base,
  node: number,
  read: (archive: ArchiveStore) => T
): Promise<Awaited<T>> {
  const archive = await openArchive(archiveOf(base, node), true)
  try {
    return await read(archive)
  } finally {
    await archive.close()
  }
}

/** The record of a pin or a removed name, with its receipts. */
export async function archivedRecord(base: Base, name: string): Promise<KnownRef> {
  const { owner, network } = base
  const crypto = verifier()
  const stored = await withArchive(base, 0, (archive) => archive.read(refId({ owner, name }, crypto.sha256)))
  const best = stored && readState(stored.bytes, { network, crypto }).entry.best
  if (best === undefined) throw new Error(`${name} is not in the archive of the first node`)
  return best
}

/** Adds the refs to one archive, and gives every node that archive. Each is a voter of every ref. */
export async function fillArchives(base: Base, refs: FilledRefs): Promise<void> {
  progress(`filling the archive with ${figure(refs.count)} refs`)
  const before = process.cpuUsage()
  // A node takes an archive with fewer batches than it has written for a restored one.
  const batches = await Promise.all(NODES.map((node) => withArchive(base, node, (one) => one.batches())))
  const source = archiveOf(base, batches.indexOf(Math.max(...batches)))
  const target = join(base.directory, 'filled')
  await fillArchive({ source, target }, refs)
  for (const node of NODES) await rm(archiveOf(base, node), { recursive: true })
  for (const node of NODES.slice(1)) await copyTable(target, archiveOf(base, node))
  await rename(target, archiveOf(base, 0))
  await run('sync', ['--file-system', base.directory])
  const { user, system } = process.cpuUsage(before)
  progress(`filled in ${figure((user + system) / 1e6)} s of CPU time`)
}

/** LevelDB never changes a table file, so those are hard links. */
async function copyTable(from: string, to: string): Promise<void> {
  const isTable = (name: string): boolean => name.endsWith('.ldb')
  await cp(from, to, { recursive: true, filter: (path) => !isTable(path) })
  for (const name of (await readdir(from)).filter(isTable)) await link(join(from, name), join(to, name))
}

/** The size of the first node's. */
export async function archiveMb(base: Base): Promise<number> {
  return await folderMb(archiveOf(base, 0))
}

export async function folderMb(path: string): Promise<number> {
  return Number.parseInt(await run('du', ['-sb', path]), 10) / 1e6
}
