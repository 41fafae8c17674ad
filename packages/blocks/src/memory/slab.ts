/**
 * Small arrays that share buffers. An `ArrayBuffer` of its own takes 0.7 µs and burdens the collector, which
 * is more than most work on a CID. One array keeps its whole slab alive, so slabs are small.
 */

/** Returns an allocator of zeroed arrays. @param slabBytes larger arrays get a buffer of their own */
export function createSlabs(slabBytes: number): (length: number) => Uint8Array {
  let slab = new ArrayBuffer(0)
  let usedBytes = 0
  return (length) => {
    if (length > slabBytes) return new Uint8Array(length)
    // A buffer that was transferred to a worker has no length left.
    if (usedBytes + length > slab.byteLength) {
      slab = new ArrayBuffer(slabBytes)
      usedBytes = 0
    }
    usedBytes += length
    return new Uint8Array(slab, usedBytes - length, length)
  }
}
