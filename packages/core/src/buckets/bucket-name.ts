/** The rule of S3 for the names of buckets. */

/** Whether S3's naming rules allow a new bucket of this name. */
export function isBucketName(name: string): boolean {
  return /^(?!xn--)(?!\d+\.\d+\.\d+\.\d+$)[a-z0-9](?!.*(\.\.|\.-|-\.))[a-z0-9.-]{1,61}[a-z0-9]$/.test(name)
}
