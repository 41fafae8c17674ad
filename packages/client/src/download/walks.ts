/** Walks over whole trees, loaded by the first call that makes one: most pages only put and get files. */
export { dagBlocks, walk } from '@cairn/blocks'
