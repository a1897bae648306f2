package dev.tidemark.schemas.format;

import static java.util.Objects.requireNonNullElse;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import java.util.concurrent.Callable;

/** Runs a library on input that is not trusted. */
public final class Guarded {
  private Guarded() {}

  /**
   * Turns any failure into {@code error}, since the libraries reject bad input with all kinds of
   * exceptions. They also recurse along chains of named types, which flat text can make long.
   *
   * @param what starts the message
   */
  public static <T> T call(RegistryError error, String what, Callable<T> work) {
    try {
      return work.call();
    } catch (RegistryException e) {
      throw e;
    } catch (StackOverflowError e) {
      throw error.because(what + ": its types are nested too deeply, or are circular.");
    } catch (Exception e) {
      String cause = requireNonNullElse(e.getMessage(), e.getClass().getSimpleName()).strip();
      throw error.because(what + ": " + cause + (cause.endsWith(".") ? "" : "."));
    }
  }
}
