/** The published packages export the types of their signatures, and no others. */
// beside others
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isValue, withLibrary, withSignatureTypes } from '../../scripts/docs/library-exports.ts'
import { none } from '../structure/tree.ts'

const { missing, unused, ofCreateClient } = withLibrary(({ project, exports }) => {
  const ofClient = exports.get('cairn-client') ?? []
  const found = [...exports].map(([entry, exported]) => {
    const needed = withSignatureTypes(project, exported.filter(isValue))
    // An adapter takes a client, whose types its user imports from the main entry point.
    const available = entry.startsWith('cairn-client/') ? [...exported, ...ofClient] : exported
    const label = ({ name }: { name: string }) => `${entry}: ${name}`
    return {
      missing: [...needed].filter((type) => !available.includes(type)).map(label),
      unused: exported.filter((type) => !needed.has(type)).map(label)
    }
  })
  const createClient = ofClient.filter(({ name }) => name === 'createClient')
  return {
    missing: found.flatMap((one) => one.missing),
    unused: found.flatMap((one) => one.unused),
    ofCreateClient: [...withSignatureTypes(project, createClient)].map(({ name }) => name)
  }
})

const library = suite('library exports')

library('the check follows parameters, results, members and base types, but not into libraries', () => {
  for (const name of ['ClientOptions', 'Client', 'Bucket', 'KeyInfo', 'Admin'])
    assert.ok(ofCreateClient.includes(name), name)
  for (const name of ['CID', 'Promise', 'ClientParts']) assert.not(ofCreateClient.includes(name), name)
})

library('every type in a public signature is exported', () => {
  none(missing, 'export these types, or keep them out of public signatures; then run npm run docs')
})

library('every exported type is in a public signature', () => {
  none(unused, "no user needs these: Cairn's own packages get them from @cairn/client/internal")
})

library.run()
