/** Options of `createNode`. Only `home` is required; a restart reuses the stored settings. */
import type { SeatRules } from '@cairn/core'
import type { DiskOption } from './disks.ts'

export interface NodeOptions {
  /** The data directory, which holds the node's identity, settings and blocks. `:memory:` is for tests. */
  home: string
  /**
   * Creates a network with this replication factor. It is private by default. With `open` anyone may join,
   * and with `personal` each person owns their data. A public network has both, and is created by `rules`,
   * such as `SEAT_RULES`.
   */
  create?:
    | {
        open?: boolean | undefined
        personal?: boolean | undefined
        replicas?: number | undefined
        rules?: SeatRules | undefined
      }
    | undefined
  /**
   * Joins a network by invite or node address. If several are given, one reachable entry suffices, and all
   * must belong to the same network. `createNode` of `cairn-store` also takes a peers file, a DNS name or
   * `testnet`.
   */
  join?: string | readonly string[] | undefined
  /** Discovers and advertises nodes on the local network with multicast DNS. */
  mdns?: boolean | undefined
  /**
   * In a permissionless network, also dial and advertise private addresses, as for a test on one machine or
   * LAN. Default: public addresses only.
   */
  local?: boolean | undefined
  /**
   * Multiaddrs to listen on for peers. A DNS name is resolved at each start, and advertised as a name.
   * Default: a free loopback port.
   */
  listen?: string[] | undefined
  /**
   * Multiaddrs to advertise instead of those in `listen`, such as `/dns/nas.example.org/tcp/4001`. Port 0
   * stands for the listening port. An empty list restores the default.
   */
  advertise?: string[] | undefined
  /**
   * Multiaddrs without a node id at which any node of this network may answer. They are dialled when joining
   * and whenever no live node advertises them. They do not replace `join`, which names the network.
   */
  seeds?: string[] | undefined
  /**
   * Whether a node of a public network that cannot be dialled may ask its router to forward a port, by UPnP
   * or NAT-PMP. It is remembered. Default: true.
   */
  portMapping?: boolean | undefined
  /** The TLS port for block transfers, in addition to `listen`. 0 picks a free port; false opens none. */
  bulkPort?: number | false | undefined
  /**
   * Disk space that the node may use in `home`, bytes. Default: half of the free space. With 0 the node
   * stores no blocks on any disk: it relays, votes and serves clients, and hands over the blocks that it has.
   */
  capacity?: number | undefined
  /**
   * Disks for the blocks. They are remembered, and one that is left out stays until it is drained. A new
   * node with disks stores no blocks in `home`.
   */
  disks?: readonly DiskOption[] | undefined
  /** A folder for all indexes, such as one on an SSD. It is remembered; false moves them back. */
  indexDir?: string | false | undefined
  /** Limits on the bytes sent to other nodes per hour, in 24 hours and in 31 days. Default: unlimited. */
  lend?:
    | { hourBytes?: number | undefined; dayBytes?: number | undefined; monthBytes?: number | undefined }
    | undefined
  /**
   * Limit on the rate of blocks sent to nodes outside the LAN, bytes per second; 0 for none. Default: the
   * limit that `setUploadRate` has saved.
   */
  uploadRate?: number | undefined
  /**
   * How long this node may be offline before the others replace its copies, ms; at most 90 days. It is
   * remembered. Default: three days among friends, and otherwise 0. Not for a network that anyone may join.
   */
  maxOfflineMs?: number | undefined
  /** The node's failure domain, such as a building or a rack. */
  zone?: string | undefined
  /** The node's display name. */
  name?: string | undefined
  /**
   * Encryption keys of 32 bytes each. The first encrypts new buckets; each decrypts the buckets that it
   * encrypted. The node's `client` receives them too. A function is called until it returns keys, and
   * `client` then receives none.
   */
  secrets?: readonly Uint8Array[] | (() => Promise<readonly Uint8Array[]>) | undefined
  /** Core settings by name, such as `repairDelayMs`. */
  config?: Record<string, number> | undefined
  /**
   * Lets the node change V8 flags and force minor garbage collections, which saves CPU time and memory in a
   * dedicated process. It affects the whole process and cannot be undone. Off by default.
   */
  tuneV8?: boolean | undefined
}
