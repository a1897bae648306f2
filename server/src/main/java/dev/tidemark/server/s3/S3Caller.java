package dev.tidemark.server.s3;

/** Who uses a bucket. An error names a setting as this caller's user writes it. */
public enum S3Caller {
  /** Has options such as {@code --s3-key-file}, and a terminal. */
  COMMAND,
  /** Has configs such as {@code tidemark.remote.key.file}, and reports failures by itself. */
  BROKER;

  /** {@code setting} is the option's name without {@code --s3-}. */
  String nameOf(String setting) {
    return this == COMMAND ? "--s3-" + setting : "tidemark.remote." + setting.replace('-', '.');
  }
}
