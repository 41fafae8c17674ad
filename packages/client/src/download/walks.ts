/** Tree walks, loaded lazily because most pages only put and get files. */
export { dagBlocks, walk } from '@cairn/blocks'
