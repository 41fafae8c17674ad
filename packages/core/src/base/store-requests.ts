/**
 * Pending store requests and their continuations. All modules draw tokens from one counter, so the token
 * alone identifies the request that a reply belongs to.
 */
export interface Tokens {
  next: number
}

/** Questions under way. Each has a function of the answer, and of the scene when the answer comes. */
export interface StoreRequests<Answer, Scene, Action> {
  readonly tokens: Tokens
  readonly open: Map<number, (answer: Answer, scene: Scene) => Action[]>
}

export const createTokens = (): Tokens => ({ next: 1 })

export function createStoreRequests<A, S, X>(tokens = createTokens()): StoreRequests<A, S, X> {
  return { tokens, open: new Map() }
}

/** @param question makes the question of its number */
export function requestFromStore<A, S, X>(
  { tokens, open }: StoreRequests<A, S, X>,
  question: (token: number) => X,
  then: (answer: A, scene: S) => X[]
): X[] {
  const token = tokens.next++
  open.set(token, then)
  return [question(token)]
}

/** Does nothing if another part asked the question, or if it was answered already. */
export function onStoreAnswer<A extends { token: number }, S, X>(
  { open }: StoreRequests<A, S, X>,
  answer: A,
  scene: S
): X[] {
  const then = open.get(answer.token)
  open.delete(answer.token)
  return then?.(answer, scene) ?? []
}
