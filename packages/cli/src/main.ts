/** CLI entry point: parses the arguments, runs one command and sets the exit code. */

import { enableV8Tuning, setYoung } from '@cairn/blocks'
import { hideInvite } from './local/process-title.ts'
import { describeFailure, EXIT, reportFailure } from './output/failure.ts'
import {
  backupArgumentsOf,
  buildProgram,
  CommanderError,
  commandOf,
  helpArgumentsOf,
  usageError
} from './program.ts'
import { outputOf, type Program } from './session/session.ts'

/** The commands whose memory grows with a folder. By V8's defaults, their garbage would triple the heap. */
const TREE_COMMANDS = ['backup', 'restore', 'get', 'put']
/** V8's semi-space size for them, bytes. By default it grows to 32 MiB and more. */
const YOUNG_BYTES = 16 * 1024 * 1024
/** A command with a smaller heap, such as one that moves a few large files, does not pay for the tuning. */
const TUNED_HEAP_BYTES_MIN = 32 * 1024 * 1024

/** Runs one command line and returns its exit code. */
async function main(args: readonly string[]): Promise<number> {
  const { stdin, stdout, stderr } = process
  const program: Program = { streams: { stdin, stdout, stderr }, exit: EXIT.ok }
  const root = await buildProgram(program, args)
  root.hook('preSubcommand', (_root, command) => {
    if (TREE_COMMANDS.includes(command.name())) setYoung(YOUNG_BYTES, TUNED_HEAP_BYTES_MIN)
  })
  try {
    await root.parseAsync(backupArgumentsOf(helpArgumentsOf(args, root)), { from: 'user' })
    return program.exit
  } catch (error) {
    const failure = error instanceof CommanderError ? usageError(error, commandOf(args, root)) : error
    if (failure === undefined) return EXIT.ok
    // Parsing failed, so look for the output flags directly.
    const out = outputOf(program, {
      ...root.opts(),
      json: args.includes('--json'),
      color: !args.includes('--no-color')
    })
    return reportFailure(failure, out)
  }
}

function flushed(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    stream.write('', () => resolve())
  })
}

// A closed pipe (`| head`) is not a failure; a full disk is.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(EXIT.ok)
  const { message, exit } = describeFailure(error)
  process.stderr.write(`error: the output could not be written: ${message}\n`, () => process.exit(exit))
})
// If stderr is closed there is nowhere to report it. The exit code still gives the outcome.
process.stderr.on('error', () => {})

// Treat empty variables as unset, as shells and compose files do.
for (const [name, value] of Object.entries(process.env)) {
  if (name.startsWith('CAIRN_') && value === '') delete process.env[name]
}

enableV8Tuning() // the CLI owns its process

hideInvite(process.argv.slice(2))
const exit = await main(process.argv.slice(2))
await Promise.all([flushed(process.stdout), flushed(process.stderr)])
process.exit(exit) // idle keep-alive sockets must not delay the exit
