/** `npm run bench [-- NAME] [options]`: runs one benchmark of scripts/bench, by default `compare`. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { isolated } from './bench/network.ts'
import { ensureBundle } from './cli-bundle.mjs'

const BENCHMARKS: Readonly<Record<string, string>> = {
  compare: 'S3 beside Garage, MinIO and SeaweedFS [--rounds N] [--only NAMES] [--json] [--docs]',
  features:
    'every interface beside its peer [--only NAMES] [--inputs NAMES] [--nodes 1,5] [--scale X] [--docs]',
  s3: 'by size, beside MinIO [--kib 4,64] [--seconds S] [--rounds N] [--only NAME] [--uncompressed] [--docs]',
  sites:
    'over slow links, beside Garage [--rows NAMES] [--only NAMES] [--scale X] [--rtt MS] [--loss PERCENT]',
  idle: 'daily traffic of idle homes and their relay, simulated [--homes N] [--minutes N] [--relayed]',
  overhead:
    'bytes per tiny block of a first backup among friends, simulated [--files N] [--homes N] [--kbit N]',
  year: 'a year of backups among friends, simulated [--days N] [--network NAME] [--rule NAME] [--seed N]',
  soak: 'an hour of a public network with NAT, slow links and restarts [--minutes N] [--seed N]',
  large: 'put rate, memory, restart and replacement with many tiny blocks [--blocks N] [--fast] [--window S]',
  'large-bucket':
    'disk, CPU and memory of small objects [--objects N] [--clients N] [--keep] [--now] [--bulk]',
  mark: 'cost of the mark before a deletion [--only store,bucket,friends] [--blocks N] [--homes DIR]',
  pins: 'start, memory, traffic and requests with many pins [--only PARTS] [--pins SIZES] [--homes DIR]',
  backup: 'backups, beside restic [--rounds N] [--only INPUTS] [--earlier PATH] [--folders PATHS] [--docs]',
  blockstore: 'Helia on three nodes, beside blockstore-fs [--files N] [--rounds N] [--docs]',
  libp2p: 'what each speed patch of libp2p saves, simulated',
  chunker: 'speed of content-defined chunking in Node.js and Chromium',
  repair: 'time to full redundancy after one of five nodes is killed or paused [--mib N] [--how kill|stop]',
  spinning: 'seeks, syncs and repair rate on modelled spinning disks [--mib N] [--only store|repair]',
  scale: 'failure detection and gossip traffic by cluster size, simulated [--nodes 10,100,1000]',
  churn: 'copies made when nodes come and go, beside the optimum, simulated [--nodes N] [--drawn]'
}

const ISOLATED = ['compare', 'features', 's3', 'sites', 'soak', 'backup', 'mark', 'pins']

const input = process.argv.slice(2)
const overall = input[0] === undefined || (input[0].startsWith('-') && input[0] !== '--help')
const [name = '', ...args] = overall ? ['compare', ...input] : input
if (Object.hasOwn(BENCHMARKS, name)) {
  ensureBundle(process.execPath, process.execArgv, 'modules')
  const script = fileURLToPath(new URL(`bench/${name}.ts`, import.meta.url))
  const command = [process.execPath, ...process.execArgv, script, ...args]
  // In the namespace, the files of other users would have no owner.
  const isIsolated = ISOLATED.includes(name) && !args.some((arg) => arg.startsWith('--folders'))
  const [program = '', ...operands] = isIsolated ? isolated(command) : command
  const child = spawn(program, operands, { stdio: 'inherit' })
  for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal))
  const [code] = await once(child, 'exit')
  process.exitCode = code ?? 1
} else {
  for (const [known, summary] of Object.entries(BENCHMARKS)) console.error(`${known.padEnd(12)} ${summary}`)
  process.exitCode = 2
}
