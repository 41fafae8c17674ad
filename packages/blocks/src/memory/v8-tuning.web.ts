/** Browser stub of `v8-tuning.node.ts`. */
export function noteGarbage(_length: number): void {}
export function setYoung(_semiSpaceBytes: number): void {}
export function keepYoung(): void {}
