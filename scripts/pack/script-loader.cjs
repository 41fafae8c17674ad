/**
 * Loader of the bundled CLI of a clone. It is copied beside the script that `script.ts` builds, and runs it
 * from a V8 code cache. Node's own compile cache omits the bodies of functions, and V8 rejects it for every
 * module that loads after a node has changed V8's flags.
 *
 * Nodes have one cache, and the other commands share a smaller one. The first runs of each command add the
 * functions that they called.
 */
const { appendFileSync, readFileSync, renameSync, statSync, writeFileSync } = require('node:fs')
const { pathToFileURL } = require('node:url')
const { cachedDataVersionTag } = require('node:v8')
const { Script } = require('node:vm')

/** Runs that extend the cache. Nodes differ in what they do, more than the runs of another command. */
const TRAINING_RUNS = { node: 12, commands: 2 }
/** The start of a cache identifies V8's version, the source and the flags. */
const HEADER_BYTES = 16

const filename = __filename.replace(/\.cjs$/, '.js')
const source = readFileSync(filename, 'latin1')
/** A guess, which affects only speed. */
const command = process.argv.slice(2).find((arg) => /^[a-z][a-z\d]{1,9}$/.test(arg))
const kind = command === 'start' || command === 'join' ? 'node' : 'commands'
const cache = `${filename}.${cachedDataVersionTag()}.${kind}`
/** Has one byte for each run of the command so far. */
const runs = `${cache}.${command}`

const sizeOf = (path) => statSync(path, { throwIfNoEntry: false })?.size ?? 0

function save(bytes) {
  try {
    appendFileSync(runs, '.')
    if (bytes.length <= sizeOf(cache)) return // V8 discards functions that have not run for a while
    writeFileSync(`${cache}.${process.pid}`, bytes)
    renameSync(`${cache}.${process.pid}`, cache)
  } catch {
    // Read-only clone: run without the cache.
  }
}

function compile() {
  const cachedData = sizeOf(cache) > 0 ? readFileSync(cache) : undefined
  const script = new Script(source, { filename, cachedData })
  if (sizeOf(runs) >= TRAINING_RUNS[kind]) return script
  const initial = cachedData ?? script.createCachedData()
  if (cachedData === undefined) save(initial)
  // The next run starts with the initial flags. Those that Cairn changes do not affect bytecode.
  const header = Buffer.copyBytesFrom(initial, 0, HEADER_BYTES)
  process.once('exit', () => {
    // A command such as `s3 --temporary` would double the cache that all the others load.
    const hasStore = Object.keys(require.cache).some((path) => path.includes('classic-level'))
    if (kind === 'node' || !hasStore) save(script.createCachedData().fill(header, 0, HEADER_BYTES))
  })
  return script
}

// The code cache of Node's own modules, too, is valid only until the flags change.
if (kind === 'node') for (const name of ['cluster', 'dns', 'http', 'tls', 'tty']) require(`node:${name}`)
// The CLI resolves only `#command`, so that its child processes start in the same way as this one.
const resolve = () => pathToFileURL(process.argv[1]).href
compile().runInThisContext()(require, { url: pathToFileURL(filename).href, resolve })
