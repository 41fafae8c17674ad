/** Request and reports of an import from another S3 server, shared by the server and the client. */

export interface ImportSource {
  bucket: string
  /** The server's URL, as the node reaches it. Default: AWS. */
  endpoint?: string
  /** Corrected by the server's answer if it is wrong. */
  region?: string
  accessKeyId: string
  secretAccessKey: string
  sessionToken?: string
  /** PEM certificates to trust instead of the public authorities. */
  ca?: string
  /** The key of the source's objects with SSE-C, 32 bytes in base64. Their copies get the same. */
  customerKey?: string
}

export interface ImportRequest {
  source: ImportSource
  /** Whether a new bucket is encrypted. By default only in a public network. */
  encrypt?: boolean
  /** Deletes the imported versions that the source no longer has. */
  delete?: boolean
  /** Writes nothing. The findings name what would be deleted, and `copied` counts what the target lacks. */
  dryRun?: boolean
  /** Also reads every version from both sides, and compares the bytes. */
  verify?: boolean
  /** Accepts a source unlike that of earlier imports, and lets older objects replace newer. */
  force?: boolean
}

/** Something that the user should know. Without a key it concerns the bucket. */
export interface ImportFinding {
  /**
   * `omitted`: it was not carried over. `mismatch`: it failed verification. `stale`: the source no longer has
   * it. `deleted`: the same, and it was deleted. `notice`: a difference that loses nothing.
   */
  kind: 'omitted' | 'mismatch' | 'stale' | 'deleted' | 'notice'
  key?: string
  /** The source's id, or Cairn's for `stale` and `deleted`. */
  versionId?: string
  message: string
}

/** Counts are of versions, which include delete markers and the objects of an unversioned bucket. */
export interface ImportProgress {
  phase: 'waiting' | 'listing' | 'copying' | 'comparing'
  listed: number
  listedBytes: number
  copied: number
  /** Their tags, ACL, retention or legal hold were brought up to date. */
  updated: number
  unchanged: number
  failed: number
  /** The size of all versions that have been dealt with. */
  finishedBytes: number
  /** Read from the source, including what is in progress. */
  receivedBytes: number
  findings: Record<ImportFinding['kind'], number>
}
