/** A node's disks. */
import type { DiskStatus } from '@cairn/blocks'

export interface DiskOption {
  /** An existing folder, usually a mount point. The node creates `store` in it. */
  path: string
  /** Bytes. Default: as before; at first 90% of a mount point's free space, or half for another folder. */
  capacity?: number | undefined
}

export interface NodeDisks {
  list(): DiskStatus[]
  /**
   * Adds a disk, whose share of the blocks then moves to it. Also replaces a missing or failed disk with
   * the one that is now at its path, and cancels a drain. @throws CairnError BAD_CONFIG, DISK_FAILED
   */
  add(disk: DiskOption): Promise<DiskStatus>
  /**
   * Begins to move a disk's blocks to the node's other disks; `list` shows when it is drained. `force` gives
   * up a missing or failed disk. @throws CairnError NOT_FOUND, BAD_CONFIG, FULL
   */
  drain(path: string, options?: { force?: boolean | undefined }): Promise<DiskStatus>
}
