/** The congestion control of a site. Most machines use CUBIC, which suffers far more from loss than BBR. */
import { run } from '../daemons.ts'
import type { Host } from '../system.ts'

/** Sets it on the routes, because a namespace may not choose it as its default. */
export async function useCubic({ command }: Pick<Host, 'command'>): Promise<void> {
  for (const route of (await run(...command('ip', ['route', 'show', 'dev', 'wan']))).split('\n'))
    await run(
      ...command('ip', ['route', 'change', ...route.trim().split(' '), 'dev', 'wan', 'congctl', 'cubic'])
    )
}
