/** The date of a file in a zip archive, which has local times from 1980 to 2107. Others would wrap around. */
export function zipDateOf(seconds: number | undefined): Date {
  if (seconds === undefined) return new Date()
  const [firstMs, lastMs] = [new Date(1980, 0).getTime(), new Date(2107, 11, 31).getTime()]
  return new Date(Math.min(Math.max(seconds * 1_000, firstMs), lastMs))
}
