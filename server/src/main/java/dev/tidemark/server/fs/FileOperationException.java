package dev.tidemark.server.fs;

import dev.tidemark.env.Shortage;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;

/** A failed file operation. The message has the operation, the path and the cause. */
public final class FileOperationException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Path path;

  private FileOperationException(String message, Path path, IOException cause) {
    super(message, cause);
    this.path = path;
  }

  /** Builds the message "cannot ACTION PATH: REASON". */
  public static FileOperationException of(String action, Path path, IOException cause) {
    String reason = reason(cause);
    String remedy = Shortage.FILE_DESCRIPTORS.matches(reason) ? FileDescriptors.remedy() : "";
    return new FileOperationException(
        "cannot " + action + " " + path + ": " + reason + remedy, path, cause);
  }

  /**
   * Whether access was denied, or this user cannot write to the path now, as on a read-only volume.
   * A path that does not exist is judged by its nearest existing parent.
   */
  public boolean lacksPermission() {
    Path existing = path.toAbsolutePath();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    return getCause() instanceof AccessDeniedException || !Files.isWritable(existing);
  }

  private static String reason(IOException cause) {
    if (cause instanceof NoSuchFileException) {
      return "it does not exist";
    }
    if (cause instanceof AccessDeniedException) {
      return "no permission";
    }
    if (cause instanceof NotDirectoryException) {
      return "it is not a directory";
    }
    if (cause instanceof FileAlreadyExistsException) {
      return "a file with that name exists";
    }
    if (cause instanceof DirectoryNotEmptyException) {
      return "the directory is not empty";
    }
    if (cause instanceof FileSystemException failure && failure.getReason() != null) {
      return failure.getReason();
    }
    String message = cause.getMessage();
    return message == null ? cause.getClass().getSimpleName() : message;
  }
}
