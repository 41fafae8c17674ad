/** Parser for a CID with a path. */
import { CairnError } from '@cairn/core'

export interface DagPath {
  cid: string
  /** Names below the root; empty for the root itself. */
  path: string[]
}

/** `CID`, `CID/a/b`, `/ipfs/CID/a`, `ipfs://CID/a`. The CID itself is not validated here. */
export function parseDagPath(text: string): DagPath {
  const bare = text.replace(/^ipfs:\/\//, '').replace(/^\/ipfs\//, '')
  const [cid = '', ...path] = bare.split('/')
  if (cid === '')
    throw new CairnError('BAD_REQUEST', `"${text}" is not a CID`, {
      hint: 'write it as CID or CID/path/in/it'
    })
  return { cid, path: path.filter((name) => name !== '') }
}
