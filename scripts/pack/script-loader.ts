/**
 * Entry point of the bundled CLI of a clone. A clone runs every command as a script, because its tests start
 * thousands of nodes. V8 rejects Node's compile cache for each module that loads after a node has changed
 * V8's flags.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { commandNameIn, DATA_COMMANDS, runScript } from '@cairn/cli/launching'

/** The scripts beside this file. The build defines them. */
declare const SCRIPTS: { all: string; data: string }

/** Nodes differ in what they do, more than the runs of another command. */
const TRAINING_RUNS = { node: 12, commands: 2 }

const name = commandNameIn(process.argv.slice(2)) ?? ''
const command = /^[a-z][a-z\d]{1,9}$/.test(name) ? name : 'other'
const kind = command === 'start' || command === 'join' ? 'node' : 'commands'
const script = join(__dirname, DATA_COMMANDS.includes(command) ? SCRIPTS.data : SCRIPTS.all)

/** A command such as `s3 --temporary` would double the cache that all the others load. */
const isTypical = (): boolean =>
  kind === 'node' || !Object.keys(require.cache).some((path) => path.includes('classic-level'))

// The code cache of Node's own modules, too, is valid only until the flags change.
if (kind === 'node') for (const name of ['cluster', 'dns', 'http', 'tls', 'tty']) require(`node:${name}`)
// The CLI resolves only `#command`, so that its child processes start in the same way as this one.
const resolve = (): string => pathToFileURL(process.argv[1] as string).href
runScript(
  { url: pathToFileURL(script).href, resolve },
  { prefix: `${script}.${kind}`, command, trainingRuns: TRAINING_RUNS[kind], isTypical }
)
