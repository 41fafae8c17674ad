/** The calls of `client.admin` for one node: clock, disks, resource usage, reachability and the deny list. */
import {
  type DiskStatus,
  type LeaseRenewal,
  type LeaseRenewalRequest,
  type LendingStatus,
  type Outlook,
  parseCid
} from '@cairn/blocks'
import type { ClockProblem } from '@cairn/blocks/api'
import type { CID } from 'multiformats/cid'
import { jsonPost, type NodeAt, type Nodes } from './nodes.ts'
import type { Signalled } from './types.ts'

export interface NodeCalls {
  /** Undefined if the first node's clock is plausible. */
  clockProblem(options?: Signalled): Promise<ClockProblem | undefined>
  /**
   * A time that most of the nodes' clocks have reached, ms since 1970. Undefined if the network has several
   * nodes and only one answers. @throws CairnError NOT_FOUND from a node of the previous Cairn version
   */
  confirmedTime(options?: Signalled): Promise<number | undefined>
  /** The disk space and upload bandwidth that the first node provides to others, and their limits. */
  lending(options?: Signalled): Promise<LendingStatus>
  /** Limits the rate at which the first node sends blocks to others. 0 removes the limit. */
  setUploadRate(bytesPerSecond: number, options?: Signalled): Promise<void>
  /**
   * Turns the compression of new blocks on or off: in a private network on all nodes, else on the first.
   */
  setCompression(on: boolean, options?: Signalled): Promise<void>
  /**
   * Sets the copies without which S3 and the file server refuse a write: in a private network on all nodes,
   * else on the first.
   */
  setMinCopies(copies: number | 'majority', options?: Signalled): Promise<void>
  /** The first node's reachability, as seen by other nodes. */
  outlook(options?: Signalled): Promise<Outlook>
  /**
   * In a public network: has the first node renew the leases of the other nodes with its encryption key now.
   * @throws BAD_REQUEST in other networks
   */
  renewLeases(options?: LeaseRenewalRequest & Signalled): Promise<LeaseRenewal>
  /** The first node's disks. Paths are absolute, on that node's machine. */
  disks: {
    list(options?: Signalled): Promise<DiskStatus[]>
    /** Adds a disk, or replaces a missing or failed one. `capacity` is in bytes. */
    add(path: string, options?: Signalled & { capacity?: number | undefined }): Promise<DiskStatus>
    /** Begins to move a disk's blocks to the others. `force` gives up a missing or failed disk. */
    drain(path: string, options?: Signalled & { force?: boolean | undefined }): Promise<DiskStatus>
  }
  /** The first node's deny list: content that it does not serve. */
  refused: {
    list(options?: Signalled): Promise<CID[]>
    add(cids: readonly (CID | string)[], options?: Signalled): Promise<void>
    rm(cids: readonly (CID | string)[], options?: Signalled): Promise<void>
  }
}

export function nodeCalls(nodes: Pick<Nodes, 'json'>, node: NodeAt): NodeCalls {
  const get = async <T>(path: string, { signal }: Signalled = {}) =>
    (await nodes.json(node, { path, signal })) as T
  const post = async <T>(path: string, request: object, { signal }: Signalled = {}) =>
    (await nodes.json(node, jsonPost(path, request, signal))) as T
  return {
    disks: {
      list: async (options) => (await get<{ disks: DiskStatus[] }>('/v1/disks', options)).disks,
      add: (path, options) => post('/v1/disks', { path, capacity: options?.capacity }, options),
      drain: (path, options) => post('/v1/disks/drain', { path, force: options?.force }, options)
    },
    clockProblem: async (options) => (await get<{ problem?: ClockProblem }>('/v1/clock', options)).problem,
    confirmedTime: async (options) => (await get<{ timeMs?: number }>('/v1/clock/confirmed', options)).timeMs,
    lending: (options) => get('/v1/lending', options),
    setUploadRate: async (bytesPerSecond, options) =>
      void (await post('/v1/upload-rate', { bytesPerSecond }, options)),
    setCompression: async (on, options) => void (await post('/v1/compression', { on }, options)),
    setMinCopies: async (copies, options) => void (await post('/v1/min-copies', { copies }, options)),
    outlook: (options) => get('/v1/outlook', options),
    renewLeases: ({ signal, ...request } = {}) => post('/v1/leases', request, { signal }),
    refused: {
      list: async (options) => (await get<{ cids: string[] }>('/v1/refused', options)).cids.map(parseCid),
      add: async (cids, options) =>
        void (await post('/v1/refused', { cids: cids.map(String), undo: false }, options)),
      rm: async (cids, options) =>
        void (await post('/v1/refused', { cids: cids.map(String), undo: true }, options))
    }
  }
}
