/** Commands that may fail, on machines that may be off. */
import type { CommandResult, Host } from '../scenario/host.ts'

/** A power cut may end a step between two of its commands. The others then count as failed. */
export async function tryCommand(host: Host, line: string, stdin?: string | Buffer): Promise<CommandResult> {
  if (!host.machine.isOn) return { exit: 1, stdout: '', stderr: `${host.name} is switched off` }
  return await host.cairn(line, { exit: 'any', stdin })
}
