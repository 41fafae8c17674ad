/** The systems of one network size. Kubo and restic keep one copy, so they are peers of one node only. */
import { mkdtemp } from 'node:fs/promises'
import { join } from 'node:path'
import { openRestic } from '../backup-tools.ts'
import { type Daemons, run } from '../daemons.ts'
import { versionIn } from '../system.ts'
import { cairn } from '../systems/cairn.ts'
import { kuboVersion, startKubo } from '../systems/kubo.ts'
import { minio, startMinio } from '../systems/minio.ts'
import { startCairn } from './cairn-drivers.ts'
import { backupDriver, fileDriver, objectDriver } from './drivers.ts'
import { s3Store } from './s3-store.ts'
import type { Column } from './table.ts'
import type { Drivers } from './trial.ts'

export interface Contender {
  system: string
  /** With the name of the system. */
  version: string
  column: Column
  drivers: Drivers
}

export async function startContenders(
  scratch: string,
  daemons: Daemons,
  { nodes, hasPeers }: { nodes: number; hasPeers: boolean }
): Promise<Contender[]> {
  const contenders: Contender[] = []
  const add = (system: string, version: string, column: Column, drivers: Drivers) =>
    contenders.push({ system, version: `${system} ${version}`, column, drivers })
  const newFolder = () => mkdtemp(join(scratch, 'system-'))

  for (const column of ['plain', 'encrypted'] as const) {
    const drivers = await startCairn(await newFolder(), daemons, { nodes, encrypt: column === 'encrypted' })
    add('Cairn', await cairn.version(), column, drivers)
  }
  if (!hasPeers) return contenders

  const s3 = objectDriver(s3Store(await startMinio(await newFolder(), daemons, nodes)))
  add('MinIO', await minio.version(), 'peer', { s3, 'library-bucket': s3, 'http-bucket': s3 })
  if (nodes > 1) return contenders

  const kubo = await startKubo(await newFolder(), daemons)
  const [files, values] = [fileDriver(kubo.cli), objectDriver(kubo.rpc)]
  add('Kubo', await kuboVersion(), 'peer', {
    cli: files,
    'library-files': files,
    'library-values': values,
    'http-values': values
  })
  const backup = backupDriver(await openRestic(await newFolder(), 'restic'))
  add('restic', versionIn(await run('restic', ['version'])), 'peer', { backup })
  return contenders
}
