package dev.tidemark.log.manifest;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The only writer of an open log's manifest. An edit takes effect in memory at once, and a commit
 * always writes the latest state, so a slow job cannot store an outdated one. Thread-safe.
 */
public final class LogEditor {
  private final Directory dir;
  private final Supplier<LogEdit.Open> opening;
  private final AtomicReference<@Nullable ReplicaManifest> current = new AtomicReference<>();

  /**
   * What loading would return; null before that, and from the start of a write until it succeeds.
   */
  private volatile @Nullable ReplicaManifest durable;

  /** That part of {@link #durable}, which stays known during a write that does not change it. */
  private volatile ReplicaManifest.@Nullable Copied durableCopied;

  private volatile boolean isClosed;

  /** Does no I/O. {@code opening} describes the log when the manifest is first needed. */
  public LogEditor(Directory dir, Supplier<LogEdit.Open> opening) {
    this.dir = dir;
    this.opening = opening;
  }

  /** Loads the manifest from a directory with these files, without I/O if it has none. */
  public void loadFrom(List<String> names) throws IOException {
    if (ManifestFile.isAmong(names)) {
      load();
    } else {
      startEmpty();
    }
  }

  /** Call first for a log that has no file to read. */
  public void startEmpty() {
    setDurable(opening.get().applyTo(ReplicaManifest.EMPTY.withRebuilt(true)));
    current.set(durable);
  }

  /** The manifest with all edits. The first call reads the file. */
  public ReplicaManifest current() throws IOException {
    ReplicaManifest known = current.get();
    return known == null ? load() : known;
  }

  /**
   * Like {@link #current}, but empty until the file has been read. Only a single replica that was
   * closed cleanly is opened without that.
   */
  public ReplicaManifest loaded() {
    return requireNonNullElse(current.get(), ReplicaManifest.EMPTY);
  }

  private synchronized ReplicaManifest load() throws IOException {
    if (current.get() == null) {
      setDurable(opening.get().applyTo(ManifestFile.read(dir)));
      current.set(durable);
    }
    return loaded();
  }

  /** Edits a manifest that has been read, and returns whether it has changed. Never blocks. */
  public boolean apply(LogEdit edit) {
    while (true) {
      ReplicaManifest before = requireNonNull(current.get(), "the manifest has not been read");
      ReplicaManifest after = edit.applyTo(before);
      if (after.equals(before)) {
        return false;
      }
      if (current.compareAndSet(before, after)) {
        return true;
      }
    }
  }

  public boolean isCommitted() {
    return Objects.equals(current.get(), durable);
  }

  /** Whether {@link ReplicaManifest#copied} survives a crash, even if other edits do not yet. */
  public boolean isCopiedCommitted() {
    return loaded().copied().equals(durableCopied);
  }

  /** Makes all edits so far durable. Blocks. */
  public synchronized void commit() throws IOException {
    if (isCommitted()) {
      return;
    }
    if (isClosed) {
      throw new IOException("The log in " + dir.path() + " is closed");
    }
    durable = null;
    ReplicaManifest latest = loaded();
    if (!latest.copied().equals(durableCopied)) {
      durableCopied = null;
    }
    ManifestFile.write(dir, latest);
    setDurable(latest);
  }

  private void setDurable(ReplicaManifest manifest) {
    durableCopied = manifest.copied();
    durable = manifest;
  }

  /**
   * Commits {@link LogEdit.ExpectEnd} for a failed log, even if a shutdown has closed it. Blocks.
   */
  public synchronized void expectEnd(long offset) throws IOException {
    if (isClosed) {
      ManifestFile.expectEnd(dir, offset);
    } else {
      load();
      apply(new LogEdit.ExpectEnd(offset));
      commit();
    }
  }

  /** Waits for a running commit and rejects later ones, since another log may get the directory. */
  public void close() {
    if (!isClosed) {
      rejectCommits();
      awaitCommit();
    }
  }

  /** The half of {@link #close} that does not block. {@link #awaitCommit} must follow. */
  public void rejectCommits() {
    isClosed = true;
  }

  /** Blocks while a commit runs, and returns whether all edits are durable. */
  public synchronized boolean awaitCommit() {
    return isCommitted();
  }
}
