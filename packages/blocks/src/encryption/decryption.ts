/** The decryption of blocks, loaded lazily because most pages read only plain content. */
export { accessesIn } from './block.ts'
export { createBlockReader } from './block-reader.ts'
export { decryptHead } from './head.ts'
export { decryptNode } from './node.ts'
