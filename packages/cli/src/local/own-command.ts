/** The command line that reruns this CLI: from source, from a build, or as the single-file executable. */
import { isSea } from 'node:sea'
import { fileURLToPath } from 'node:url'

export interface OwnCommand {
  command: string
  args: string[]
}

export function ownCommand(): OwnCommand {
  if (isSea()) return { command: process.execPath, args: [] }
  const main = fileURLToPath(import.meta.resolve('#command'))
  return { command: process.execPath, args: [...(main.endsWith('.ts') ? process.execArgv : []), main] }
}
