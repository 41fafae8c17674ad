/** Messages between the first-start page and the `cairn open` that serves it. */

/** The person's answers. */
export type FirstStartChoice = {
  name: string
  capacityBytes: number
  startsAtLogin: boolean
  addsDesktopEntry: boolean
} & (
  | { type: 'join'; invite: string }
  | { type: 'replace'; invite: string; phrase: string }
  /** `address` is the host, and optionally the port, that friends dial. Empty for the node's default. */
  | { type: 'found'; address: string }
)

/** What the page proposes. */
export interface FirstStartDefaults {
  name: string
  capacityBytes: number
  freeBytes: number
  /** The recovery phrase to write down, unless the person replaces a machine. */
  phrase: string
}

/** An optional step that failed after the node had started, or a name that had to be changed. */
export interface FirstStartWarning {
  step: 'name' | 'recovery' | 'login' | 'desktop-entry'
  reason: string
}

export interface FirstStartState extends FirstStartDefaults {
  /** Present once the node runs. */
  warnings?: FirstStartWarning[] | undefined
}
