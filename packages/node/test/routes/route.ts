import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import * as z from 'zod'
import { matchRoute, routeBuilder } from '../../src/routes/index.ts'

const routes = suite('routes')
const route = routeBuilder<object>('json')

const echo = route('echo', 'POST /v1/:name/*path', {
  summary: 'Returns its request.',
  query: z.object({ many: z.array(z.string()).optional(), one: z.string().optional() }),
  body: z.strictObject({ count: z.int() }),
  run: (request) => request
})

function call(query: string, body: unknown): Promise<object> {
  const match = matchRoute([echo], 'POST', '/v1/a%20b/c/d')
  assert.ok('route' in match)
  return echo.run({ params: match.params, query: new URLSearchParams(query), readJson: async () => body }, {})
}

routes("a route needs the node's own token unless it declares otherwise", () => {
  assert.equal([echo.access, echo.may], ['token', []])
})

routes('a route receives its decoded parameters, and every value of a repeatable one', async () => {
  assert.equal(await call('many=1&many=2&one=1&one=2', { count: 1 }), {
    params: { name: 'a b', path: 'c/d' },
    query: { many: ['1', '2'], one: '2' },
    body: { count: 1 }
  })
})

routes('an invalid body is refused with the name of the field', async () => {
  const error = await call('', { count: 'one' }).catch((cause: unknown) => cause)
  assert.ok(CairnError.is(error, 'BAD_REQUEST'))
  assert.match(error.message, /^count: /)
})

routes.run()
