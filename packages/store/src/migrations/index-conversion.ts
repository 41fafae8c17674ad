/**
 * Background conversion of the slot index (`catalog/slot-index.ts`): after an earlier Cairn version has
 * written the store, or when the secret of the sums changes. Until a slot is converted, its summary is read
 * from its rows.
 */
import type { CairnError } from '@cairn/core'
import type { Writer } from '../blocks/writer.ts'
import type { SlotIndex } from '../catalog/slot-index.ts'
import { storeError } from '../segments/disk-errors.ts'

export class Conversion {
  readonly #index: SlotIndex
  readonly #writer: Writer
  readonly #onError: (error: CairnError) => void
  #secret: string
  #running: Promise<void> | undefined

  constructor(index: SlotIndex, writer: Writer, onError: (error: CairnError) => void) {
    this.#index = index
    this.#writer = writer
    this.#onError = onError
    this.#secret = index.secret
  }

  /** Resolves when the conversion has finished or failed. Undefined if none is running. */
  get running(): Promise<void> | undefined {
    return this.#running
  }

  /** Starts a conversion if one is needed, which also retries one that failed. */
  resume(secret = this.#secret): void {
    this.#secret = secret
    if (!this.#index.isConverted(secret)) this.#running ??= this.#run()
  }

  async #run(): Promise<void> {
    try {
      while (
        (await this.#writer.derived.convertSlots(this.#secret)) &&
        !this.#index.isConverted(this.#secret)
      );
    } catch (cause) {
      this.#onError(storeError(cause, 'cannot convert the index'))
    }
    this.#running = undefined
  }
}
