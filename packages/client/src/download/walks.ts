/** Tree walks, loaded lazily because most pages only put and get files. */
export { carOf, dagBlocks, walk } from '@cairn/blocks'
