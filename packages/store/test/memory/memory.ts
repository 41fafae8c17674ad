import { suite } from 'uvu'
import { storeContract } from '../../src/contract/contract.ts'
import { memoryStore } from '../../src/memory/memory.ts'

const memory = suite('memoryStore')

const attributes = storeContract(async (options) => {
  const store = memoryStore(options)
  return { store, close: () => store.close() }
})
for (const [description, check] of attributes) memory(description, check)

memory.run()
