package dev.tidemark.server.s3;

import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;

/** Reads a key file again from time to time, so that new keys need no restart. */
final class RenewedKeys implements AwsCredentialsProvider {
  static final long INTERVAL_NS = 5_000_000_000L;

  private static final Logger LOG = LoggerFactory.getLogger(RenewedKeys.class);

  interface Source {
    AwsCredentialsProvider read() throws S3SetupException;
  }

  private final Source source;
  private final LongSupplier clockNs;
  private AwsCredentials keys;
  private long readNs;
  private boolean isUnreadable;

  RenewedKeys(Source source, LongSupplier clockNs) throws S3SetupException {
    this.source = source;
    this.clockNs = clockNs;
    keys = source.read().resolveCredentials();
    readNs = clockNs.getAsLong();
  }

  @Override
  public synchronized AwsCredentials resolveCredentials() {
    if (clockNs.getAsLong() - readNs >= INTERVAL_NS) {
      readNs = clockNs.getAsLong();
      try {
        keys = source.read().resolveCredentials();
        isUnreadable = false;
      } catch (S3SetupException e) {
        if (!isUnreadable) {
          LOG.warn("Keeping the previous keys of the bucket: {}.", e.getMessage());
        }
        isUnreadable = true;
      }
    }
    return keys;
  }
}
