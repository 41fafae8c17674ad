/** What a node is started with. Only `home` is required, and a later start remembers the rest. */
import type { SeatRules } from '@cairn/core'

export interface NodeOptions {
  /** The folder that keeps the node's identity, its settings and its blocks. `:memory:` is for tests. */
  home: string
  /**
   * Makes a network with this many copies of each block. It is private unless it is `open`. With `rules`,
   * such as `SEAT_RULES`, it is one for strangers.
   */
  create?: { open: boolean; replicas?: number | undefined; rules?: SeatRules | undefined } | undefined
  /**
   * Joins a network, by an invite or the address of a member. Of several any one is enough, and all must lead
   * to one network.
   */
  join?: string | readonly string[] | undefined
  /** Finds members on the local network, and lets them find this node. */
  mdns?: boolean | undefined
  /**
   * For a network for strangers on this machine or in this house, as in a test: private addresses are
   * dialled, and told to others. Without this, only addresses of the internet are.
   */
  local?: boolean | undefined
  /** Multiaddrs where members reach this node. By default a free port of loopback. */
  listen?: string[] | undefined
  /** The port for blocks by TLS, beside that of `listen`. 0 lets the system choose one, false opens none. */
  bulkPort?: number | false | undefined
  /** How many bytes of the disk the node may fill. By default half of what is free. */
  capacity?: number | undefined
  /** How many bytes other members get in an hour, and in a day. By default as many as they ask for. */
  lend?: { hourBytes?: number | undefined; dayBytes?: number | undefined } | undefined
  /** What fails together with this node: a house, a rack. */
  zone?: string | undefined
  /** What people call the node. */
  name?: string | undefined
  /**
   * Secrets of owners, 32 bytes each. The first encrypts new buckets, and each opens those that it encrypted.
   * The node's own `client` has them, too. If this is a function, it is called until it gives some, and
   * `client` gets none.
   */
  secrets?: readonly Uint8Array[] | (() => Promise<readonly Uint8Array[]>) | undefined
  /** Settings of the core by name, such as `repairDelayMs`. */
  config?: Record<string, number> | undefined
  /**
   * Lets the node change V8 flags and force minor garbage collections, which saves CPU time and memory in a
   * dedicated process. It affects the whole process and cannot be undone. Off by default.
   */
  tuneV8?: boolean | undefined
}
