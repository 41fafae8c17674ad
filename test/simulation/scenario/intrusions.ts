/**
 * Every command of the CLI, as a member would use it against another person's backup. A new command needs an
 * entry here: its arguments, or the reason why it cannot be aimed at anybody.
 */
import { DATA_DIRECTORY } from './host.ts'

/** Lets the owner of a node reach its internals. */
export const EXPOSED_SHELL = {
  file: 'node/src/cairn-node.ts',
  find: '  return face\n',
  put: '  return Object.assign(face, { shell })\n'
}

/** What any member can find out about a backup of another. */
export interface Victim {
  owner: string
  /** The backup's encrypted name. */
  name: string
  root: string
}

/** Arguments by command. Each string is one attempt. */
export type Attempts = Record<string, readonly string[]>

/** A folder of the intruder's, with the file `note`. Downloads go below `LOOT`. */
export const DECOY = '/decoy'
export const LOOT = '/loot'

/** These have no target, or end the test's node before the attempts do. */
export const NOT_TRIED = {
  'starts or ends processes of its own machine': `start, join, s3, stop, leave, cluster start, cluster stop,
    cluster kill, cluster add, cluster status, testnet, testnet part, service install, service remove,
    service status, key replace`,
  'reads another S3 server': 'import',
  'streams a local file, which the simulation cannot': 'car import, receipts check',
  'repeats ref get until it is interrupted': 'ref watch',
  'is a step of the scenario': 'expel'
}

/** The commands that remove or replace something, or change a setting. */
export function destructive({ owner, name, root }: Victim): Attempts {
  const theirs = `${owner}/${name}`
  return {
    'pin add': [`${root} --replicas 1 --lifetime 1min`],
    'pin rm': [`${root} --all --force`],
    rm: [`${theirs} --yes --permanent --force`, `${root} --all --force`],
    'backup rm': [`${theirs} --permanent`],
    'backup unlock': [`${owner} --yes`],
    'backup rewrite': [`${theirs} --exclude diary --yes`],
    'ref rm': [`${theirs} --force`],
    'ref rollback': [theirs],
    'ref recover': [`${theirs} --yes --accept-losses`],
    // This creates a name of the intruder's with that spelling, so it comes after the other uses.
    'ref set': [`${theirs} ${root} --keep 0 --replicas 1 --settle`],
    'network set': ['replicas 1 --yes', 'min-copies 1'],
    forget: [owner],
    recover: ['--yes --accept-losses'],
    'key adopt': [owner],
    'trash purge': ['--all --yes --force'],
    fsck: ['--repair'],
    gc: ['--now']
  }
}

export function others({ owner, name, root }: Victim): Attempts {
  const theirs = `${owner}/${name}`
  const both = (flags = '') => [theirs, root].map((target) => `${target} ${flags}`.trim())
  const bare = `backup ls, trash ls, pin ls, mirror ls, key ls, key phrase, key renew, s3 keys add,
    s3 keys ls, network show, network peers, peers, doctor, disk ls, lent, config init, config show, token ls,
    origin ls, usage, version`
  return {
    ...Object.fromEntries(bare.split(/,\s+/).map((command) => [command, ['']])),
    ls: ['', ...both()],
    cat: [`${theirs}/diary`, `${root}/diary`],
    get: both(`-o ${LOOT}/get`),
    restore: [`${theirs} --target ${LOOT}/restore`],
    'backup restore': [`taxes --target ${LOOT}/backup`],
    'backup versions': [`${theirs}/diary`],
    'backup diff': [theirs],
    'backup find': ['diary', `diary ${theirs}`],
    'backup confirm': [theirs],
    'backup sample': [theirs],
    'car export': [`${root} -o ${LOOT}/car`],
    share: [root],
    stat: [root],
    sums: [root],
    find: [`sha256:${'0'.repeat(64)}`],
    verify: [`${DECOY} ${root}`],
    cid: [DECOY],
    status: [root],
    whatif: [`--lose node:${owner}`],
    'ref ls': ['--all'],
    'ref get': [`${theirs} --latest`],
    'ref log': [theirs],
    'ref diff': [theirs],
    'ref share': [theirs],
    'ref resolve': [theirs],
    put: [`${DECOY} --name ${theirs} --no-encrypt`, `${DECOY} --name ${name} --no-encrypt`],
    'backup run': [`${DECOY} --name ${theirs} --keep 1`],
    'backup schedule': [`${DECOY} --name ${theirs} --every 1d`],
    'backup unschedule': [theirs],
    'backup publish': [theirs],
    'backup redate': [`${theirs} --yes`],
    'trash restore': [theirs],
    'mirror add': [theirs],
    'mirror promote': [`${theirs} --name promoted`],
    'mirror rm': [theirs],
    'key new': ['mine'],
    'key export': [owner],
    'key import': [`${owner} ${DECOY}/note`],
    'key recover': [`${DECOY}/note`],
    's3 bucket': [theirs],
    's3 quota': [`${theirs} --size 1B`],
    's3 keys import': [owner],
    's3 keys make-private': [owner],
    's3 keys label': [`${owner} mine`],
    's3 keys rm': [owner],
    'token add': ['--may read'],
    'token rm': [owner],
    'origin add': ['https://cat.example'],
    'origin rm': ['https://cat.example'],
    open: ['--no-browser'],
    invite: ['--revoke --yes'],
    scrub: ['--now --network'],
    refuse: [`${root} --all`, `${root} --all --undo`],
    'disk add': [`${DECOY}:64MiB`],
    'disk drain': [DECOY]
  }
}

/** These read the intruder's disk, so its node must be stopped. */
export const WHILE_STOPPED: Attempts = {
  'store export': [`-o ${LOOT}/store`],
  'store rebuild': [''],
  'store restore': [`${DATA_DIRECTORY} --target ${LOOT}/disk`]
}
