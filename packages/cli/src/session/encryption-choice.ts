/** Whether a command encrypts what it puts: as it was told, and else where strangers would hold it. */
import type { Command } from 'commander'
import { needSecret } from './secret.ts'
import { type Session, setting } from './session.ts'

/** Where it does, the home has a secret from then on. */
export async function encrypts(session: Session, command: Command): Promise<boolean> {
  const said = setting(session, command, 'encrypt')
  const isNeeded = said ?? (await (await session.client()).node()).network.rules !== undefined
  if (isNeeded) await needSecret(session.home, session.out)
  return isNeeded
}
