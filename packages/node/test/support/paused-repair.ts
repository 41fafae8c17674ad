/** Holds back the fetches of nodes, so that a missing replica stays missing. */
import type { FaultHooks } from '../../src/node.ts'
import { perform } from '../../src/perform.ts'

export interface PausableRepair {
  hooks: FaultHooks
  /** Returns the function that resumes. Until then, only the node `reader` can read from others. */
  pause(reader?: string): () => void
}

export function pausableRepair(): PausableRepair {
  let paused: { reader: string | undefined; held: (() => void)[] } | undefined
  return {
    hooks: {
      perform(shell, action) {
        if (action.type !== 'fetch-blocks' || !paused || shell.id === paused.reader) perform(shell, action)
        else paused.held.push(() => perform(shell, action))
      }
    },
    pause(reader) {
      const held: (() => void)[] = []
      paused = { reader, held }
      return () => {
        paused = undefined
        for (const resume of held) resume()
      }
    }
  }
}
