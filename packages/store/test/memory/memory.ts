import { suite } from 'uvu'
import { storeContract } from '../conformance/contract.ts'
import { memoryStore } from '../support/memory-store.ts'

const memory = suite('memoryStore')

const attributes = storeContract(async (options) => {
  const store = memoryStore(options)
  return { store, close: () => store.close() }
})
for (const [description, check] of attributes) memory(description, check)

memory.run()
