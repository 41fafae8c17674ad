/** S3 secrets that Cairn 0.4.0 stored with the spaces of their file. Such a node must still start. */

export function isSameSecret(stored: { secret: string }, { secret }: { secret: string }): boolean {
  return stored.secret === secret || stored.secret.trim() === secret
}
