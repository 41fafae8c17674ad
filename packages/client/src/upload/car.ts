/** CAR import: yields a CAR's blocks for upload. Blocks that it lacks must already exist in the network. */

import {
  type Block,
  type ByteSource,
  CODECS,
  type Completeness,
  completeness,
  hasUnknownCodec,
  isInlined,
  keyOf,
  readCar,
  verifyBlock
} from '@cairn/blocks'
import { CairnError, counted, equalBytes } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Encryption } from '../encryption/encryption.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'
import type { UploadDependencies } from './upload.ts'

/** Missing blocks named in an error. */
const MISSING_LISTED_MAX = 3

export async function* blocksOfCar(
  { fetchBlock }: Pick<UploadDependencies, 'fetchBlock'>,
  source: ByteSource,
  signal: AbortSignal | undefined
): UploadBlocks {
  const { roots, blocks } = await readCar(source, { verify: verifyInCar })
  const [root] = roots
  if (root === undefined || roots.length > 1) {
    throw new CairnError('BAD_CAR', `a CAR with ${roots.length} roots cannot be imported as one pin`, {
      hint: 'export a CAR with a single root'
    })
  }
  keyOf(root)
  const coverage = completeness(root)
  let size = 0
  let dagSize = 0
  let opaque: CID | undefined
  const count = (block: Block): Block => {
    coverage.add(block)
    if (hasUnknownCodec(block.cid)) opaque ??= block.cid
    dagSize += block.bytes.length
    if (block.cid.code === CODECS.raw) size += block.bytes.length
    return block
  }
  for await (const block of blocks) if (!isInlined(block.cid)) yield count(block)
  // An incremental CAR omits blocks that the network already has. They are fetched and claimed too.
  for (let missing = coverage.missing(); missing.length > 0; missing = coverage.missing()) {
    for (const cid of missing) {
      keyOf(cid)
      const bytes = await fetchBlock(cid, { signal }).catch((cause: unknown) => {
        throw CairnError.is(cause, 'NO_PROVIDER') ? missingBlocksError(coverage, cause) : cause
      })
      yield count({ cid, bytes })
    }
  }
  if (opaque !== undefined) checkAllReached(coverage, opaque)
  return { cid: root, size, dagSize }
}

/**
 * A block that no known link leads to is not retained, although the opaque block may link to it.
 * @throws CairnError BAD_CAR
 */
function checkAllReached(coverage: Completeness, opaque: CID): void {
  const unreached = coverage.unreached()
  if (unreached === 0) return
  const cause = `Cairn cannot follow the links of ${opaque} (codec 0x${opaque.code.toString(16)})`
  throw new CairnError(
    'BAD_CAR',
    `${counted(unreached, 'block')} of the CAR would not be retained: ${cause}`,
    {
      hint: 'nothing was pinned; add a DAG-CBOR root that links to every block, or store the CAR as a file'
    }
  )
}

/** Some writers include blocks with identity CIDs, whose bytes must equal the embedded data. */
function verifyInCar(cid: CID, bytes: Uint8Array): void {
  if (!isInlined(cid)) verifyBlock(cid, bytes)
  else if (!equalBytes(cid.multihash.digest, bytes))
    throw new CairnError(
      'BLOCK_CORRUPT',
      `the ${bytes.length} bytes do not match the data embedded in ${cid}`
    )
}

function missingBlocksError(coverage: Completeness, cause: CairnError): CairnError {
  const missing = coverage.missing(MISSING_LISTED_MAX + 1)
  const listed =
    missing.slice(0, MISSING_LISTED_MAX).join(', ') + (missing.length > MISSING_LISTED_MAX ? ', …' : '')
  return new CairnError(
    'BAD_CAR',
    `the CAR lacks blocks that its root needs, and no node has them: ${listed}`,
    {
      cause,
      hint: 'nothing was pinned; export the complete DAG again'
    }
  )
}

/** Encryption would change the CIDs, so a CAR is stored as it is. @throws CairnError BAD_REQUEST */
export async function checkCarIsAllowed(encryption: Encryption, requested = encryption.byDefault) {
  if (!(requested ?? (await encryption.isPersonalNetwork()))) return
  throw new CairnError('BAD_REQUEST', 'nothing was stored: new data is encrypted here, and a CAR cannot be', {
    hint: 'if the CAR is encrypted already, or every node may read it, add --no-encrypt'
  })
}
