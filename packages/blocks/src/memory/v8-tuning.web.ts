/** Browser stub of `v8-tuning.node.ts`. */
export function recordGarbage(_length: number): void {}
export function setYoung(_semiSpaceBytes: number, _heapBytesMin?: number): void {}
export function limitYoungGeneration(): void {}
