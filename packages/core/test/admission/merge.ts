/** The admission ledger: concurrent revocations, an expelled node that strikes back, and seeded histories. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Admission,
  admissionOf,
  decode,
  EMPTY_LEDGER,
  encode,
  isAdmitted,
  isStillLost,
  type LedgerContext,
  ledgerCodec,
  type Member,
  mergeLedger,
  type PeerId,
  recordJoin,
  revoke,
  seeded
} from '../../src/index.ts'
import { cryptoOf, ids } from '../support/refs.ts'

const ledger = suite('admission ledger')

/** Nodes named by single letters, with one clock. */
function network(names: string, readmits = false) {
  const all = ids(...names)
  const held = new Map<string, Admission>()
  let ticks = 1_000
  const of = (name: string) =>
    held.get(name) ?? admissionOf(EMPTY_LEDGER, cryptoOf(name).sha256, { readmits })
  const context = (name: string, nowMs = ticks++): LedgerContext => {
    const newSecret = () => (ticks++).toString(16).padStart(64, '0')
    return { self: name as PeerId, network: 'ab', crypto: cryptoOf(name), nowMs, newSecret }
  }
  const admits = (name: string, peer: string) => isAdmitted(of(name), peer as PeerId)
  const report = (from: string, to: string): boolean => {
    if (!admits(from, to)) return false
    const merged = mergeLedger(of(to), decode(ledgerCodec, encode(ledgerCodec, of(from).ledger)), context(to))
    held.set(to, merged.admission)
    return !merged.isDisputed
  }
  return {
    all,
    of,
    context,
    admits,
    expel(by: string, target: string, { atMs = ticks++, members = all } = {}) {
      held.set(by, revoke(of(by), { target: target as PeerId, members }, context(by, atMs)))
    },
    join(at: string, id: string, under: string) {
      held.set(at, recordJoin(of(at), { id: id as PeerId, under }, context(at)))
    },
    /** The exchange of a handshake. Returns whether the two end up connected. */
    meet(a: string, b: string): boolean {
      if (!admits(a, b) || !admits(b, a)) return false
      report(b, a)
      return report(a, b) && report(b, a)
    },
    members: (name: string) => [...(of(name).members ?? [])].sort().join(''),
    secrets: (name: string) => [
      ...of(name).ledger.rotations.map(({ body }) => body.secret),
      ...of(name).ledger.retired
    ],
    current: (name: string) => of(name).current.map(({ body }) => body.secret)
  }
}

ledger('concurrent expulsions both hold, and yield a secret that neither target has', () => {
  const net = network('abxy')
  net.expel('a', 'x')
  net.expel('b', 'y')
  assert.ok(net.meet('a', 'y') && net.meet('b', 'x') && net.meet('a', 'b'))
  assert.equal([net.members('a'), net.members('b')], ['ab', 'ab'])
  assert.equal(net.current('a'), net.current('b'))
  assert.is(net.current('a').length, 1)
  assert.not.ok([...net.secrets('x'), ...net.secrets('y')].includes(net.current('a')[0] as string))
})

ledger('of two nodes that expel each other, the first stays', () => {
  const net = network('abcd')
  net.expel('a', 'b')
  net.meet('a', 'c')
  net.expel('b', 'a')
  net.meet('b', 'd')
  const [voided] = net.current('d')
  assert.ok(net.meet('c', 'd'))
  assert.equal([net.members('c'), net.members('d')], ['acd', 'acd'])
  assert.ok(net.secrets('c').includes(voided as string), 'what d sealed meanwhile stays readable')
})

ledger('a backdated expulsion captures only the member that it reaches, which passes no secret on', () => {
  const net = network('abcx')
  net.expel('a', 'x')
  net.meet('a', 'b')
  // s joined through c with the old secret, and is the second witness
  net.expel('x', 'a', { atMs: 1, members: ids(...'bcxs') })
  assert.ok(net.meet('x', 's') && net.meet('s', 'c'))
  assert.not.ok(net.meet('b', 'c') || net.meet('c', 'b'))
  assert.is(net.members('b'), 'abc')
  net.meet('c', 'x')
  assert.not.ok([...net.secrets('c'), ...net.secrets('x')].includes(net.current('a')[0] as string))
})

ledger(
  'a join counts only under a secret that no revocation has replaced, and never for an expelled node',
  () => {
    const net = network('abxy')
    net.expel('a', 'x')
    net.meet('a', 'b')
    const under = net.of('a').current[0]?.id as string
    for (const id of 'nx') net.join('b', id, under)
    assert.is(net.members('b'), 'abny')
    net.expel('a', 'y') // a has not heard of n
    net.meet('a', 'b')
    net.join('a', 'm', under)
    assert.equal([net.members('a'), net.members('b')], ['ab', 'ab'])
  }
)

ledger('among friends, a member who has expelled the others is expelled, and invites bring them back', () => {
  const net = network('absx', true)
  for (const target of 'abs') {
    net.expel('x', target)
    for (const name of 'abs') net.meet('x', name)
  }
  const replaced = net.of('s').current[0]?.id as string
  net.expel('s', 'x')
  net.join('s', 'x', replaced)
  for (const id of 'ab') net.join('s', id, net.of('s').current[0]?.id as string)
  assert.ok(net.meet('a', 's') && net.meet('b', 's') && net.meet('a', 'b'))
  assert.equal([net.members('a'), [...net.of('a').expelled]], ['abs', ['x']])
  net.expel('a', 'b')
  assert.ok(net.meet('a', 's'))
  assert.is(net.members('s'), 'as')
})

ledger('an altered rotation is refused, and a full ledger takes no more revocations', () => {
  const net = network('abx')
  net.expel('a', 'x')
  const rotations = net
    .of('a')
    .ledger.rotations.map((one) => ({ ...one, body: { ...one.body, target: ids('b')[0] } }))
  assert.throws(
    () => mergeLedger(net.of('b'), { ...EMPTY_LEDGER, rotations }, net.context('b')),
    /wrong signature/
  )
  const big = network('a')
  const members = Array.from({ length: 5_000 }, (_, i) => String(i).padStart(52, '0') as PeerId)
  for (const target of 'xy') big.expel('a', target, { members })
  assert.throws(() => big.expel('a', 'z', { members }), /cannot record more/)
})

ledger('in seeded histories no excluded node has a current secret, and connected nodes agree', () => {
  for (let seed = 1; seed <= 25; seed++) {
    const net = network('abcdef')
    const random = seeded(seed)
    const any = () => net.all[Math.floor(random() * net.all.length)] as PeerId
    for (let step = 0; step < 30; step++) {
      const [a, b] = [any(), any()]
      if (a === b || !net.admits(a, b)) continue
      if (random() < 0.15) net.expel(a, b)
      else if (net.meet(a, b) && net.meet(a, b)) assert.is(net.of(a).digest, net.of(b).digest, `seed ${seed}`)
      assert.is(net.current(a).length > 0, net.of(a).members !== undefined, `seed ${seed}: it has a secret`)
      const leaked = net.all.filter((id) => !net.admits(a, id)).flatMap(net.secrets)
      assert.equal(
        net.current(a).filter((one) => leaked.includes(one)),
        [],
        `seed ${seed}`
      )
    }
  }
})

ledger('a node stays forgotten unless it is online or has been back since', () => {
  const seen = (state: Member['state'], incarnation: number) => ({ state, incarnation }) as Member
  const known = [undefined, seen('dead', 3), seen('dead', 4), seen('alive', 3)]
  assert.equal(
    known.map((member) => isStillLost({ incarnation: 3 }, member)),
    [true, true, false, false]
  )
})

ledger.run()
