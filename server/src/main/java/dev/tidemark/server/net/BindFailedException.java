package dev.tidemark.server.net;

import io.netty.channel.unix.Errors.NativeIoException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.UnresolvedAddressException;

/**
 * A listener could not bind its address. The message has the listener, the cause and the remedy.
 */
public final class BindFailedException extends IOException {
  private static final long serialVersionUID = 1L;

  // Linux's error numbers; Netty has no constants for these.
  private static final int EACCES = 13;
  private static final int EADDRINUSE = 98;

  private final String listener;

  public BindFailedException(String listener, InetSocketAddress address, Throwable cause) {
    super(message(listener, address, cause), cause);
    this.listener = listener;
  }

  /** The listener's name, or its config key if it is the HTTP listener. */
  public String listener() {
    return listener;
  }

  private static String message(String listener, InetSocketAddress address, Throwable cause) {
    String hostPort = address.getHostString() + ":" + address.getPort();
    if (isError(cause, EADDRINUSE, "in use")) {
      return "port "
          + address.getPort()
          + " on "
          + address.getHostString()
          + " is in use by another process; stop that process or choose another port for listener "
          + listener;
    }
    if (isError(cause, EACCES, "Permission denied")) {
      return "no permission to listen on "
          + hostPort
          + "; choose a port above 1023 for listener "
          + listener;
    }
    if (cause instanceof UnresolvedAddressException || address.isUnresolved()) {
      return "the host name of "
          + hostPort
          + " cannot be resolved; correct the listeners config for "
          + listener;
    }
    return "cannot listen on " + hostPort + " for listener " + listener + ": " + cause.getMessage();
  }

  /** The epoll transport has the error number. The JDK has one exception type for all, and text. */
  private static boolean isError(Throwable cause, int errno, String text) {
    return cause instanceof NativeIoException failure
        ? failure.expectedErr() == -errno
        : String.valueOf(cause.getMessage()).contains(text);
  }
}
