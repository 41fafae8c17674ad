/** The part of `CairnNode` for uploads, pins and their usage. */
import type { CairnNode } from './api/node.ts'
import { storedTotals } from './health/node-usage.ts'
import type { Pins } from './names/pins.ts'
import { usageOf } from './names/usage.ts'
import type { Shell } from './shell/shell.ts'
import { uploadOf } from './upload.ts'

export function pinsApi(
  shell: Shell,
  pins: Pins
): Pick<CairnNode, 'upload' | 'pins' | 'pinPage' | 'pin' | 'unpin' | 'usage'> {
  return {
    upload: (upload) => uploadOf(shell, pins, upload),
    pins: async (owner) => (await pins.page({ owner })).pins,
    pinPage: pins.page,
    async pin(root, request = {}, { onProgress } = {}) {
      shell.usable()
      const pin = await pins.pinStored(root, request, onProgress)
      shell.locks.review()
      shell.events.emit({ type: 'pin', root, removed: false, atMs: Date.now() })
      return pin
    },
    async unpin(root, selector, { onProgress } = {}) {
      shell.usable()
      await pins.remove(root, selector, onProgress)
      shell.locks.review()
      shell.events.emit({ type: 'pin', root, removed: true, atMs: Date.now() })
    },
    async usage(options) {
      const report = await usageOf(shell, options)
      const [stored, shares] = await Promise.all([storedTotals(shell), shell.quotas?.report()])
      return { ...report, stored, ...(shares?.people && { people: shares.people }) }
    }
  }
}
