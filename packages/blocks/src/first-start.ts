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
  /** `address` is the host, and optionally the port, that friends dial. It may be empty. */
  | { type: 'found'; address: string }
)

/** What the page proposes. */
export interface FirstStartDefaults {
  name: string
  capacityBytes: number
  freeBytes: number
  /** The port on which a founder listens, unless its address has another. */
  port: number
  /** The recovery phrase to write down, unless the person replaces a machine. */
  phrase: string
}

/** After the start: an optional step that failed, a name that was changed, or a phrase that opens nothing. */
export interface FirstStartWarning {
  step: 'name' | 'recovery' | 'phrase' | 'login' | 'desktop-entry'
  reason: string
}

export interface FirstStartState extends FirstStartDefaults {
  /** Present once the node runs. */
  warnings?: FirstStartWarning[] | undefined
}
