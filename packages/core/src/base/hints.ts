/**
 * Translation of error hints from CLI commands to library calls. Hints are written as commands; a program
 * that catches the error gets the equivalent call of the client or the embedded node.
 */

/** One command argument in a hint: a CID, a name or a placeholder. Quoted if it contains spaces. */
const ARG = "'?((?<=')[^'\\n]+|[^\\s`,;:']+)'?"

/** The first match wins, so longer commands come first. */
const CALLS: readonly (readonly [command: string, call: string])[] = [
  ['cairn start --join ADDRESS', 'createNode({ home, join: ADDRESS })'],
  ['cairn join ADDRESS', 'createNode({ home, join: ADDRESS })'],
  ['cairn join INVITE', 'createNode({ home, join: INVITE })'],
  ['cairn start --capacity SIZE', 'createNode({ home, capacity: BYTES })'],
  ['cairn start', 'createNode({ home })'],
  ['cairn stop', 'stop()'],
  ['cairn leave --force', 'leave({ force: true })'],
  ['cairn leave', 'leave()'],
  ['cairn forget NODE', 'client.admin.forget(ID)'],
  ['cairn network set min-copies 1', 'client.admin.setMinCopies(1)'],
  ['cairn network set min-copies majority', "client.admin.setMinCopies('majority')"],
  ['cairn disk ls', 'disks.list()'],
  ['cairn disk add PATH', 'disks.add(…)'],
  ['cairn disk drain --force (.+)', "disks.drain('$1', { force: true })"],
  ['--index-dir DIR, or --no-index-dir', 'indexDir: DIR, or false'],
  ['cairn invite', 'client.invite()'],
  ['cairn peers', 'client.peers()'],
  ['cairn doctor', 'client.admin.outlook()'],
  [`cairn refuse --undo ${ARG}`, "client.admin.refused.rm(['$1'])"],
  ['cairn store rebuild', "the CLI's `store rebuild`"],
  ['cairn s3 keys ls', 'client.admin.s3Keys.list()'],
  ['cairn open', 'client.admin.page()'],
  ['add --local', 'pass { local: true }'],
  ['add --no-encrypt', 'pass { encrypt: false }'],
  ['cairn token add --may RIGHT', 'client.admin.tokens.add(…)'],
  ['cairn token add --may (\\S+)', "client.admin.tokens.add({ may: ['$1'] })"],
  ['cairn token ls', 'client.admin.tokens.list()'],
  ['cairn origin ls', 'client.admin.origins.list()'],
  ['cairn key export NAME', 'exportKey(seed)'],
  ['cairn key phrase', 'phraseOf(secret)'],
  ['cairn key recover', 'secretOf(phrase)'],
  ['cairn share NAME', 'client.link(NAME)'],
  ['add --key NAME', 'use createClient({ url, key })'],
  ['cairn ref ls --all', 'client.refs.list({ all: true })'],
  ['cairn ref ls', 'client.refs.list()'],
  [`cairn ref log ${ARG}`, "client.refs.history('$1')"],
  [`cairn ref get ${ARG}`, "client.refs.get('$1')"],
  [`cairn ref recover ${ARG}`, "client.refs.set('$1', 'same', { recover: true })"],
  ['cairn recover --yes --discard-lost-ranges', 'client.admin.salvage(REF, { discardRanges: true })'],
  ['cairn recover', "client.refs.set(NAME, 'same', { recover: true }) for the nameProblems of the status"],
  ['cairn ref set NAME CID --settle', 'client.refs.set with { settle: true }'],
  ['cairn mirror ls', 'client.mirrors.list()'],
  [`cairn mirror rm ${ARG}`, "client.mirrors.rm('$1')"],
  [`cairn pin rm ${ARG} --title TITLE; or --all`, "client.pins.rm('$1', { name: TITLE }); or { all: true }"],
  ['cairn trash ls', 'client.trash.list()'],
  ['cairn trash purge --all', 'client.trash.purge(ID)'],
  ['cairn rm --permanent NAME/PATH', 'client.trash.delete(NAME, [PATH], { permanent: true })'],
  ['cairn pin ls', 'client.pins.list()'],
  [`cairn status (baf${ARG})`, "client.status('$1')"],
  ['cairn status', 'client.status()'],
  [`cairn ls (baf${ARG}|Qm${ARG})`, "client.ls('$1')"],
  ['cairn ls', 'client.refs.list() or client.pins.list()'],
  ['cat FILE \\| cairn put -', 'client.put(createReadStream(FILE))'],
  ['cairn put PATH --name NAME', 'client.put(DATA, { ref: NAME })'],
  ['cairn cat NAME/KEY', "client.get('NAME/KEY')"],
  ['cairn stat CID', 'client.stat(CID)'],
  ['cairn car export CID', 'client.car.export(CID)'],
  ['cairn cat CID > FILE', 'client.get(CID)'],
  ['--expect @SHA256SUMS', 'expect: { sums }'],
  // a CLI flag becomes the option of the same name
  ['--([a-z]+)', '`$1`']
]

const PATTERNS = CALLS.map(
  ([command, call]) => [new RegExp(`\`?(?<![\\w-])${command}(?![\\w-])\`?`, 'g'), call] as const
)

/** Translates a hint's CLI commands to library calls. */
export function hintAsCall(hint: string): string {
  if (!/\bcairn |--/.test(hint)) return hint
  return PATTERNS.reduce((text, [command, call]) => text.replace(command, call), hint)
}
