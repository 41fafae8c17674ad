/**
 * `npm run bench [-- arguments]`: the overall table, which is `transfer --all`.
 * `npm run bench -- NAME [arguments]`: runs one benchmark of scripts/bench in a process of its own.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'

const BENCHMARKS: Readonly<Record<string, string>> = {
  transfer:
    'put on three nodes and get through a fourth; without a name beside others, for five minutes ' +
    '[--mib N] [--files N] [--rounds N] [--only large|small] [--smoke] [--json] [--svg FILE] [--profile]',
  audits: 'who is accused and who is found, in virtual time [rounds] [liars] [first seed]',
  faults: 'what lying members and damaged disks cost a reader: wrong bytes, added time, healing [blocks]',
  encryption: 'put and get of encrypted data beside plain [--mib N] [--rounds N]',
  hashing: 'SHA-256 on one core: by Node, and blocks side by side [--rounds N]',
  digests: 'what MD5, SHA-1, SHA-256 and SHA-512 cost a put [MiB]',
  store: 'blocks on one disk, beside its limits and other stores [SIZE...] [--own] [--churn] [--million]',
  repair:
    'one of five killed, or stopped: time to full redundancy, bytes, readers beside it [--mib N] [--how]',
  reconcile: 'comparing two members: bytes and round trips for d differences among a million [BLOCKS]',
  foretold:
    'repair over cables of 2 MB/s beside what is simulated; needs root [--mib N] [--cable MB] [--rounds N]',
  churn:
    'copies made when machines come and go, beside the least possible, in virtual time [--nodes N] [--drawn]',
  scale: 'membership from ten members to thousands: detection, false deaths, load [--nodes] [--svg FILE]',
  probes: 'how long probes take while a file is put at full speed [MiB]',
  mirrors: 'reading from 1, 2 and 4 mirrors, each on a cable of 20 MB/s; needs root [--mib N] [--rounds N]',
  holders: 'one get from 1, 3 and 5 holders, each on a cable of 20 MB/s; needs root [--mib N] [--rounds N]',
  cable: 'how full put and get make cables, and the cores that it takes; needs root [--cable MB] [--mib N]',
  'small-gets':
    '4 KiB blocks by 16 clients: how many a second, and p99 beside a put [--rounds N] [--seconds N]',
  busy: 'a hundred clients that upload at once: the first, the last, BUSY [--clients N] [--mib N]',
  removal:
    'removing a directory of small files beside putting it: CPU, memory, others [--files N] [--nodes N]',
  start: 'what a command and a node take to start, beside a bare Node [--rounds N] [--command FILE]',
  idle: 'what nodes cost that do nothing: CPU, memory, messages [--nodes 5,30] [--seconds N] [--public]',
  stranger: 'from `cairn join` to the first acknowledged put, among strangers [--members N] [--rounds N]',
  freeze: 'what a holder that stops within a put or a get costs [--mib N] [--rounds N] [--json]',
  s3: 'S3 on three nodes by curl and rclone, beside Garage [--mib N] [--objects N] [--bucket N]',
  updates: 'a large tree under a name with 1 MiB changed: time and bytes on the wire [--mib N] [--rounds N]',
  buckets: 'a put into a bucket of 100 and of 100,000 objects, and a page of a listing [OBJECTS...]',
  names: 'many names: to make, list and update them, by one caller and by many [--names N] [--updates N]',
  refs: 'updates of a name: latency, and time to the next when a node is killed [--kills N]'
}

const given = process.argv.slice(2)
const overall = given[0] === undefined || (given[0].startsWith('-') && given[0] !== '--help')
const [name = '', ...args] = overall ? ['transfer', '--all', ...given] : given
if (Object.hasOwn(BENCHMARKS, name)) {
  const script = fileURLToPath(new URL(`bench/${name}.ts`, import.meta.url))
  const child = spawn(process.execPath, [...process.execArgv, script, ...args], { stdio: 'inherit' })
  const [code] = await once(child, 'exit')
  process.exitCode = code ?? 1
} else {
  for (const [known, words] of Object.entries(BENCHMARKS)) console.error(`${known.padEnd(12)} ${words}`)
  process.exitCode = 2
}
