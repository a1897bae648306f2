package dev.tidemark.server.fs;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/** The calls of Linux's C library that the JDK lacks. Each returns -1 if it fails. */
@SuppressWarnings("restricted")
final class Libc {
  /** O_RDONLY and O_CLOEXEC. */
  private static final int READ_ONLY = 0x80000;

  private static final MethodHandle OPEN =
      link("open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT));
  private static final FunctionDescriptor OF_DESCRIPTOR = FunctionDescriptor.of(JAVA_INT, JAVA_INT);
  private static final MethodHandle SYNCFS = link("syncfs", OF_DESCRIPTOR);
  private static final MethodHandle FSYNC = link("fsync", OF_DESCRIPTOR);
  private static final MethodHandle CLOSE = link("close", OF_DESCRIPTOR);

  private Libc() {}

  private static MethodHandle link(String name, FunctionDescriptor signature) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), signature);
  }

  /** Returns a file descriptor. */
  static int open(Path path) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(path.toString());
      return (int) OPEN.invokeExact(name, READ_ONLY);
    } catch (Throwable e) {
      throw new IllegalStateException("Cannot call open(2)", e);
    }
  }

  static int syncfs(int descriptor) {
    return call(SYNCFS, descriptor);
  }

  static int fsync(int descriptor) {
    return call(FSYNC, descriptor);
  }

  static int close(int descriptor) {
    return call(CLOSE, descriptor);
  }

  private static int call(MethodHandle function, int descriptor) {
    try {
      return (int) function.invokeExact(descriptor);
    } catch (Throwable e) {
      throw new IllegalStateException("Cannot call the C library", e);
    }
  }
}
