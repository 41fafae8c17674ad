/** The calls from the web UI to the machine of its node. Each needs local authority. */

export interface FolderListing {
  /** Absolute. */
  path: string
  /** Absent at the top of the file system. */
  parent?: string | undefined
  folders: { name: string; path: string }[]
  /** The folder has more than a listing holds. */
  isTruncated: boolean
}

interface Call<Request, Response = object> {
  request: Request
  response: Response
}

export interface LocalCalls {
  /** The folders in one folder, by default in the user's home folder. */
  folders: Call<{ path?: string | undefined }, FolderListing>
}
