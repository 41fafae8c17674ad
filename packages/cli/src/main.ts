/** The process: arguments in, one exit code out. Everything else is in the commands. */

import { enableV8Tuning } from '@cairn/blocks'
import { hideInvite } from './local/process-title.ts'
import { describeFailure, EXIT, reportFailure } from './output/failure.ts'
import { askedOf, buildProgram, CommanderError, commandOf, usageError } from './program.ts'
import { outputOf, type Program } from './session/session.ts'

/** Runs one command line and returns its exit code. */
async function main(args: readonly string[]): Promise<number> {
  const { stdin, stdout, stderr } = process
  const program: Program = { streams: { stdin, stdout, stderr }, exit: EXIT.ok }
  const root = await buildProgram(program, args)
  try {
    await root.parseAsync(askedOf(args, root), { from: 'user' })
    return program.exit
  } catch (error) {
    const failure = error instanceof CommanderError ? usageError(error, commandOf(args, root)) : error
    if (failure === undefined) return EXIT.ok
    // the arguments were not understood, so their own word for the output is looked for by hand
    const out = outputOf(program.streams, {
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

// A reader that went away (`| head`) is no failure of the command; a disk that is full is one.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(EXIT.ok)
  const { message, exit } = describeFailure(error)
  process.stderr.write(`error: the output could not be written: ${message}\n`, () => process.exit(exit))
})
// When stderr is closed, messages can't be shown anywhere: the exit code still tells how it went.
process.stderr.on('error', () => {})

// in a shell and in compose files a variable that is empty was not set
for (const [name, value] of Object.entries(process.env)) {
  if (name.startsWith('CAIRN_') && value === '') delete process.env[name]
}

enableV8Tuning() // the CLI owns its process

hideInvite(process.argv.slice(2))
const exit = await main(process.argv.slice(2))
await Promise.all([flushed(process.stdout), flushed(process.stderr)])
process.exit(exit) // sockets kept alive for reuse must not keep the command alive
