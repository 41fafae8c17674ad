/** Parts of the client that tests in other folders need, and that the package does not export. */
export { createDecryptingReader } from '../../src/encryption/decrypting-reader.ts'
export { encrypted, type PlainBlocks } from '../../src/encryption/encrypt-upload.ts'
export { encryptedFiles } from '../../src/encryption/file-map.ts'
export { contentDefined } from '../../src/upload/chunking.ts'
export { digestedBlocks, type KnownFile } from '../../src/upload/file-digests.ts'
