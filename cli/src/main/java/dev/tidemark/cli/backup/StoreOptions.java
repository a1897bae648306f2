package dev.tidemark.cli.backup;

import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.server.fs.FileOperationException;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;

/** The options that say how the target of online backups is reached. */
@Command
final class StoreOptions {
  /** Whether the target has online backups, rather than the backup of a stopped node. */
  boolean isOnline(String target) {
    return BackupDirectory.isAt(Path.of(target));
  }

  BackupDirectory forReading(String target) throws IOException, CommandException {
    return BackupDirectory.forReading(Path.of(target));
  }

  BackupDirectory forWriting(String target, HistoryOptions history)
      throws IOException, CommandException {
    return BackupDirectory.forWriting(
        Path.of(target).toAbsolutePath().normalize(), history.keep, history.keepDeleted);
  }

  /** Adds the remedy to a failure of the cluster or of the backup's files. */
  static CommandException failure(Exception e, String target, String remedy) {
    String problem =
        e instanceof IOException file && !(e instanceof DamagedFileException)
            ? FailureText.clause(FileOperationException.of("use", Path.of(target), file))
            : FailureText.clause(e);
    return CommandException.failed(
        problem + "; " + remedy, e instanceof ClusterException ? e.getCause() : e);
  }
}
