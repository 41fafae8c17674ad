/** The store contract, run against two disks. */
// limit: 120 s
import { suite } from 'uvu'
import { storeContract } from '../conformance/contract.ts'
import { damage } from '../scratch.ts'
import { createRig } from './rig.ts'

const NAMES = ['a', 'b']
const router = suite('router')

const attributes = storeContract(async ({ onLost }) => {
  const rig = await createRig({ onLost })
  return {
    store: (await rig.start(NAMES)).store,
    reopen: async () => (await rig.start()).store,
    async damage(key) {
      for (const directory of rig.stores.keys()) await damage(directory, key)
    },
    close: rig.remove
  }
})
for (const [description, check] of attributes) router(description, check)

router.run()
