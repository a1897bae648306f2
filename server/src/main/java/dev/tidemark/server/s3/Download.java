package dev.tidemark.server.s3;

import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** The body of an object. If its connection breaks, it asks for the rest. */
final class Download extends InputStream {
  /** Failures in a row, without a byte between them. */
  private static final int MAX_FAILURES = 3;

  /** Requests the bytes after the first {@code skipped}. Null means that the object has changed. */
  interface Rest {
    @Nullable ResponseInputStream<GetObjectResponse> from(long skipped) throws IOException;
  }

  private final String url;
  private final Rest rest;
  private final long totalBytes;
  private ResponseInputStream<GetObjectResponse> body;
  private long doneBytes;

  Download(String url, ResponseInputStream<GetObjectResponse> body, Rest rest) {
    this.url = url;
    this.body = body;
    this.rest = rest;
    Long length = body.response().contentLength();
    totalBytes = length == null ? Long.MAX_VALUE : length;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    if (doneBytes == totalBytes) {
      return length == 0 ? 0 : -1;
    }
    for (int failures = 1; ; failures++) {
      try {
        int count = body.read(bytes, offset, length);
        // The JDK reports a connection that was closed too early as the end of the body.
        if (count < 0 && totalBytes < Long.MAX_VALUE) {
          throw new IOException("the connection was closed");
        }
        doneBytes += Math.max(count, 0);
        return count;
      } catch (IOException | SdkException e) {
        body.abort();
        var next = failures < MAX_FAILURES ? rest.from(doneBytes) : null;
        if (next == null) {
          throw new IOException("cannot get " + url + ": " + Causes.clause(e), e);
        }
        body = next;
      }
    }
  }

  @Override
  public void close() throws IOException {
    if (doneBytes < totalBytes) {
      body.abort();
    } else {
      body.close(); // which keeps the connection for the next request
    }
  }
}
