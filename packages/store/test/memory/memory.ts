import { suite } from 'uvu'
import { memoryStore } from '../../src/memory/memory.ts'
import { storeContract } from '../conformance/contract.ts'

const memory = suite('memoryStore')

const attributes = storeContract(async (options) => {
  const store = memoryStore(options)
  return { store, close: () => store.close() }
})
for (const [description, check] of attributes) memory(description, check)

memory.run()
