/**
 * Buckets of S3-compatible stores. Only this package uses the AWS SDK, which is loaded when a
 * bucket is opened.
 */
@NullMarked
package dev.tidemark.server.s3;

import org.jspecify.annotations.NullMarked;
