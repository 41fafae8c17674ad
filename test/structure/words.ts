// beside others
/** Identifiers use the field's terms. The words that Cairn once used in their place may not come back. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { lineAt, read } from './source.ts'
import { filesBelow, none, textOf } from './tree.ts'

/** Each retired word, with the standard terms that replace it. */
const RETIRED: Record<string, string> = {
  about: 'options, description',
  aside: 'off-thread',
  asked: 'request',
  carried: 'inlined, stored',
  carrier: 'learner',
  crew: 'worker pool',
  doomed: 'at risk',
  ended: 'tombstoned, unclaimed, finished',
  facts: 'metadata, attributes',
  given: 'input, omitUndefined',
  heard: 'received, responders',
  keep: 'persist, retain',
  lapse: 'expiry',
  lend: 'egress',
  life: 'run id, incarnation',
  living: 'online',
  look: 'poll, check, read',
  meant: 'resolved',
  mend: 'salvage, repair',
  note: 'record',
  pace: 'rate, RTO',
  patience: 'timeout',
  place: 'partition, position, permit',
  question: 'request, query',
  room: 'capacity',
  said: 'statement, reply',
  scene: 'context',
  sealed: 'encrypted, signed',
  spare: 'surplus',
  told: 'reported',
  turn: 'round',
  upkeep: 'maintenance',
  vouched: 'attested',
  whole: 'complete, intact'
}

/** Phrases that are standard terms. A replicated log is sealed. */
const STANDARD = /keep_?alive|look_?up|(?:readable|writable)Ended|^isSealed$/gi

/**
 * Fields of exported types, flags, settings, JSON and stored records. They may be read and written, but no
 * new variable or function may be called so.
 */
const PUBLIC_FIELDS = `about asked carried doomed ended facts keep lend life meant note notes pace patience
  place places question questions room sealed spare told whole`.split(/\s+/)

/** Exported names, settings and limits, which a release has promised. */
const PUBLIC_NAMES =
  `Meant PutFacts putFacts paceCommit PageAsked onNote isVouched isWhole heardMs saidSeconds
  endedForMs endedTotal CAIRN_NOTICE_ABOUT keepOption requestedKeep keepLast keepDaily keepWeekly keepMonthly
  keepYearly keepEndedMs keepIntervalMs lookAfterMs candidatesToldByOne claimedTold claimsTold keysTold
  claimsToldPerMember collectAsked endedKnown endedListed placesPerMember questionsPerSecond`.split(/\s+/)

const DECLARED = /\b(?:const|let|function) $/

function retiredWordIn(identifier: string): string | undefined {
  const parts = identifier
    .replace(STANDARD, '')
    .replace(/([a-z\d])([A-Z])/g, '$1_$2')
    .toLowerCase()
    .split('_')
  const stems = parts.flatMap((part) => [part, part.replace(/(?:s|d|ed)$/, ''), part.replace(/[sd]$/, '')])
  return stems.find((stem) => Object.hasOwn(RETIRED, stem))
}

function violations(path: string, text: string): string[] {
  const { code } = read(text)
  return [...code.matchAll(/[A-Za-z_]\w*/g)].flatMap(({ 0: identifier, index }) => {
    const retired = retiredWordIn(identifier)
    if (retired === undefined || PUBLIC_NAMES.includes(identifier)) return []
    const isDeclared = DECLARED.test(code.slice(Math.max(0, index - 10), index))
    // The scanner takes the text of JSX for code.
    const isText = path.endsWith('.tsx') && identifier.toLowerCase() === retired
    if ((isText || PUBLIC_FIELDS.includes(identifier)) && !isDeclared) return []
    return [`${path}:${lineAt(code, index)} ${identifier} (use: ${RETIRED[retired]})`]
  })
}

/** The terms of garbage collection (docs/start/concepts.md), with the files that may use them. */
const RESERVED = [
  { word: /(?:^|_)(?:sweeps?|swept|sweeping)(?:_|$)/, files: /\/gc\/|\/fsck\/|\/sweep-file\.ts$/ },
  { word: /(?:^|_)mark(?:ed)?(?:_|$)/, files: /\/gc\/|\/fsck\/|\/simulator\/src\/experiments\// }
]
/** The wiring of the mark and the sweep, and an option of Node's streams. */
const RESERVED_ELSEWHERE = /^(?:startSweeps|highWaterMark\w*)$/

function misusedTerms(path: string, text: string): string[] {
  const { code } = read(text)
  return [...code.matchAll(/[A-Za-z_]\w*/g)].flatMap(({ 0: identifier, index }) => {
    const parts = identifier.replace(/([a-z\d])([A-Z])/g, '$1_$2').toLowerCase()
    const isMisused = RESERVED.some(({ word, files }) => word.test(parts) && !files.test(path))
    return isMisused && !RESERVED_ELSEWHERE.test(identifier)
      ? `${path}:${lineAt(code, index)} ${identifier}`
      : []
  })
}

const words = suite('words')

words('the check finds retired words in identifiers only', () => {
  const found = (text: string) => violations('x.ts', text).length
  assert.equal(
    ['readTold(a)', 'const LOOK_MS = 1', 'const keep = 1', 'onlinePlaces'].map(found),
    [1, 1, 1, 1]
  )
  assert.equal(["log('told') // told", 'ref.keep', 'keepAliveMs', 'returned'].map(found), [0, 0, 0, 0])
})

words('no identifier in the source has a retired word', () => {
  const sources = filesBelow('packages', '.ts').filter((path) => /^packages\/\w+\/src\//.test(path))
  none(
    sources.flatMap((path) => violations(path, textOf(path))),
    'these identifiers need a standard term'
  )
})

words('only garbage collection has a mark and a sweep', () => {
  assert.is(misusedTerms('packages/core/src/refs/x.ts', 'PIN_MARK + sweepLogs(remark)').length, 2)
  const sources = filesBelow('packages', '.ts').filter((path) => /^packages\/\w+\/src\/(?!index)/.test(path))
  none(
    sources.flatMap((path) => misusedTerms(path, textOf(path))),
    'use field, flag or counter for a mark, and pass, scan or expiry for a sweep'
  )
})

words.run()
