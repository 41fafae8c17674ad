// beside others
/** One file reads request bodies, and no source depends on how much a stream has buffered. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { importsOf, lineAt, read } from './source.ts'
import { filesBelow, none, PACKAGES, textOf } from './tree.ts'

const GATEWAY = 'packages/gateway/src'
const READER = `${GATEWAY}/http/request-body.ts`
/**
 * These read other streams: the parts of a form, a connection's first byte, and another server's responses.
 */
const OTHER_STREAMS = ['http/form.ts', 'http/tls.ts', 'import/connection.ts'].map(
  (path) => `${GATEWAY}/${path}`
)

const CALLS_METHOD = /\breq(?:\.(?:read|pipe|resume|iterator|toArray)\(|\[)/
/** A loop, or a function that takes any iterable. */
const ITERATES = /\bof |yield\* |\b(?:put|fromAsync|withSizeLimit|withAdmission|readCar|readForm)\(/
const REQUEST = /(?:\w+\.)*req\b(?!\.)/
const READS_REQUEST = new RegExp(`${CALLS_METHOD.source}|(?:${ITERATES.source})${REQUEST.source}`, 'g')
const STREAM_MODULE = /^node:stream|busboy/
const BUFFERED_STATE = /\breadable(?:Length|Flowing)\b/g
const LISTENER = /\b(?:on|once|addListener|prependListener)\((?:[\w.]+, )?"#(\d+)"/g

/** The lines that match the pattern, or that listen for the event. */
function linesWith(text: string, pattern: RegExp, event: string): number[] {
  const { code, strings } = read(text)
  const listeners = [...code.matchAll(LISTENER)].filter(([, at]) => strings[Number(at)] === event)
  return [...code.matchAll(pattern), ...listeners].map(({ index }) => lineAt(code, index))
}

function streamReads(text: string): number[] {
  const imports = importsOf(read(text)).filter(({ from = '' }) => STREAM_MODULE.test(from))
  return [...linesWith(text, READS_REQUEST, 'data'), ...imports.map(({ line }) => line)]
}

function findings(paths: readonly string[], find: (text: string) => number[]): string[] {
  const others = paths.filter((path) => path !== READER)
  return others.flatMap((path) => find(textOf(path)).map((line) => `${path}:${line}`))
}

const bodies = suite('request bodies')

bodies('the ways to read a request are found', () => {
  for (const code of [
    'req.read()',
    "incoming.on('data', add)",
    'for await (const piece of request.req) {}',
    'files.put(req, options)',
    "import { json } from 'node:stream/consumers'"
  ])
    assert.equal(streamReads(`files.put(readBody(req))\n${code}`), [2], code)
})

bodies('every route reads its body through the one reader', () => {
  const paths = filesBelow(GATEWAY, '.ts').filter((path) => !OTHER_STREAMS.includes(path))
  none(findings(paths, streamReads), `use readBody of ${READER}, which refuses an incomplete body`)
})

bodies('no source reads a stream in paused mode', () => {
  const paths = PACKAGES.flatMap((name) => filesBelow(`packages/${name}/src`, '.ts'))
  none(
    findings(paths, (text) => linesWith(text, BUFFERED_STATE, 'readable')),
    'iterate the stream to its end: since Node 26, read() returns only one of the buffered pieces'
  )
})

bodies.run()
