/** A guarantee of docs/consistency.md that a run has broken. */

export class Violation extends Error {
  override readonly name = 'Violation'
  readonly guarantee: string

  constructor(guarantee: string, evidence: string) {
    super(`${guarantee}: ${evidence}`)
    this.guarantee = guarantee
  }
}
