/** S3 operations that Cairn refuses with NotImplemented, grouped by the alternative that the error names. */

export interface RefusedS3Operation {
  name: string
  /** As in `S3Operation`. */
  route: string
  alternative: string
}

const GROUPS: readonly { alternative: string; routes: Readonly<Record<string, string>> }[] = [
  {
    alternative:
      'All objects have one owner. Control access with a bucket policy, or with restricted keys: ' +
      '`cairn s3 keys add --help`.',
    routes: {
      CreateSession: 'GET /bucket?session',
      DeleteBucketOwnershipControls: 'DELETE /bucket?ownershipControls',
      GetBucketAbac: 'GET /bucket?abac',
      PutBucketAbac: 'PUT /bucket?abac',
      PutBucketOwnershipControls: 'PUT /bucket?ownershipControls'
    }
  },
  {
    alternative: 'Use tags or x-amz-meta-* metadata.',
    routes: {
      DeleteObjectAnnotation: 'DELETE /bucket/key?annotation',
      GetObjectAnnotation: 'GET /bucket/key?annotation',
      ListObjectAnnotations: 'GET /bucket/key?annotation',
      PutObjectAnnotation: 'PUT /bucket/key?annotation'
    }
  },
  {
    alternative: 'Copy the object over itself, with the new encryption headers.',
    routes: { UpdateObjectEncryption: 'PUT /bucket/key?encryption' }
  },
  {
    alternative: 'Every object is already replicated; for an extra copy use `cairn mirror add NAME`.',
    routes: {
      DeleteBucketReplication: 'DELETE /bucket?replication',
      PutBucketReplication: 'PUT /bucket?replication'
    }
  },
  {
    alternative:
      'Cairn sends no webhooks. Follow the changes with `cairn ref watch NAME`, ' +
      'or `bucket.watch()` of the library.',
    routes: { PutBucketNotificationConfiguration: 'PUT /bucket?notification' }
  },
  {
    alternative: 'List the objects with ListObjectsV2.',
    routes: {
      CreateBucketMetadataConfiguration: 'POST /bucket?metadataConfiguration',
      CreateBucketMetadataTableConfiguration: 'POST /bucket?metadataTable',
      DeleteBucketInventoryConfiguration: 'DELETE /bucket?inventory',
      DeleteBucketMetadataConfiguration: 'DELETE /bucket?metadataConfiguration',
      DeleteBucketMetadataTableConfiguration: 'DELETE /bucket?metadataTable',
      GetBucketInventoryConfiguration: 'GET /bucket?inventory',
      GetBucketMetadataConfiguration: 'GET /bucket?metadataConfiguration',
      GetBucketMetadataTableConfiguration: 'GET /bucket?metadataTable',
      ListBucketInventoryConfigurations: 'GET /bucket?inventory',
      PutBucketInventoryConfiguration: 'PUT /bucket?inventory',
      UpdateBucketMetadataAnnotationTableConfiguration: 'PUT /bucket?metadataAnnotationTable',
      UpdateBucketMetadataInventoryTableConfiguration: 'PUT /bucket?metadataInventoryTable',
      UpdateBucketMetadataJournalTableConfiguration: 'PUT /bucket?metadataJournalTable'
    }
  },
  {
    alternative: "Read the node's Prometheus metrics at /metrics.",
    routes: {
      DeleteBucketAnalyticsConfiguration: 'DELETE /bucket?analytics',
      DeleteBucketMetricsConfiguration: 'DELETE /bucket?metrics',
      GetBucketAnalyticsConfiguration: 'GET /bucket?analytics',
      GetBucketMetricsConfiguration: 'GET /bucket?metrics',
      ListBucketAnalyticsConfigurations: 'GET /bucket?analytics',
      ListBucketMetricsConfigurations: 'GET /bucket?metrics',
      PutBucketAnalyticsConfiguration: 'PUT /bucket?analytics',
      PutBucketLogging: 'PUT /bucket?logging',
      PutBucketMetricsConfiguration: 'PUT /bucket?metrics'
    }
  },
  {
    alternative: 'There is one storage class, and every object is always readable.',
    routes: {
      DeleteBucketIntelligentTieringConfiguration: 'DELETE /bucket?intelligent-tiering',
      GetBucketDefaultStorageClass: 'GET /bucket?default-storage-class',
      GetBucketIntelligentTieringConfiguration: 'GET /bucket?intelligent-tiering',
      ListBucketIntelligentTieringConfigurations: 'GET /bucket?intelligent-tiering',
      PutBucketDefaultStorageClass: 'PUT /bucket?default-storage-class',
      PutBucketIntelligentTieringConfiguration: 'PUT /bucket?intelligent-tiering',
      RestoreObject: 'POST /bucket/key?restore'
    }
  },
  {
    alternative: 'Use CopyObject, which copies no data, and then DeleteObject.',
    routes: { RenameObject: 'PUT /bucket/key?renameObject' }
  },
  {
    alternative: 'Use GetObject.',
    routes: {
      GetObjectTorrent: 'GET /bucket/key?torrent',
      SelectObjectContent: 'POST /bucket/key?select',
      WriteGetObjectResponse: 'POST /bucket'
    }
  },
  {
    alternative: 'Complete the upload, and then use GetObject.',
    routes: { GetPart: 'GET /bucket/key?part' }
  },
  {
    alternative: 'Use ListBuckets.',
    routes: { ListDirectoryBuckets: 'GET /' }
  },
  {
    alternative: 'This feature is specific to AWS; leave it off.',
    routes: {
      PutBucketAccelerateConfiguration: 'PUT /bucket?accelerate',
      PutBucketRequestPayment: 'PUT /bucket?requestPayment'
    }
  }
]

export const S3_REFUSED_OPERATIONS: readonly RefusedS3Operation[] = GROUPS.flatMap(
  ({ alternative, routes }) => Object.entries(routes).map(([name, route]) => ({ name, route, alternative }))
)
