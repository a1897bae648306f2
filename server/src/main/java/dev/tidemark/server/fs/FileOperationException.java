package dev.tidemark.server.fs;

import dev.tidemark.env.Shortage;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;

/** A failed file operation. The message has the operation, the path and the cause. */
public final class FileOperationException extends IOException {
  private static final long serialVersionUID = 1L;

  private FileOperationException(String message, IOException cause) {
    super(message, cause);
  }

  /** Builds the message "cannot ACTION PATH: REASON". */
  public static FileOperationException of(String action, Path path, IOException cause) {
    String reason = reason(cause);
    String remedy = Shortage.FILE_DESCRIPTORS.matches(reason) ? FileDescriptors.remedy() : "";
    return new FileOperationException(
        "cannot " + action + " " + path + ": " + reason + remedy, cause);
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
