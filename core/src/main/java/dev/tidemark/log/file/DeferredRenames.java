package dev.tidemark.log.file;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A partition directory in which the renames of retention, compaction and truncation may be
 * pending. Callers see it as if they had run: any call that could notice the difference runs them
 * first, or waits for the thread that does. Only opening or inspecting a file of another segment
 * need not. So the disk goes through the same states as with immediate renames, only later.
 * Thread-safe.
 */
public final class DeferredRenames extends ForwardingDirectory {
  /** Changes the files of some segments, in the directory that it is given. */
  public interface Step {
    void run(Directory dir) throws IOException;
  }

  private static final class Pending {
    final List<String> nameParts;
    final Step step;
    volatile boolean isDone;
    boolean hasStarted;
    volatile @Nullable IOException failure;

    Pending(List<String> nameParts, Step step) {
      this.nameParts = nameParts;
      this.step = step;
    }
  }

  /** Replaced only by the shard, which so never waits for the lock to add a step. */
  private volatile List<Pending> steps = List.of();

  public DeferredRenames(Directory dir) {
    super(dir);
  }

  /** Queues a step that changes only files with one of {@code nameParts} in their names. */
  public void defer(List<String> nameParts, Step step) {
    List<Pending> next = new ArrayList<>(steps);
    next.removeIf(pending -> pending.isDone);
    next.add(new Pending(nameParts, step));
    steps = next;
  }

  public boolean isPending() {
    List<Pending> current = steps;
    return !current.isEmpty() && !current.get(current.size() - 1).isDone;
  }

  /** Runs the pending steps. After one has failed this always throws, since order matters. */
  public synchronized void finish() throws IOException {
    for (Pending pending : steps) {
      if (!pending.hasStarted) {
        pending.hasStarted = true;
        try {
          pending.step.run(dir);
          pending.isDone = true;
        } catch (IOException e) {
          pending.failure = e;
        }
      }
      if (!pending.isDone) {
        IOException cause = pending.failure;
        throw cause == null
            ? new IOException("Renaming segments in " + path() + " failed")
            : new IOException(cause.getMessage(), cause);
      }
    }
  }

  /**
   * Makes a file durable before the pending steps run. It takes no lock, so a caller that cannot
   * wait for a sync still runs them first.
   */
  public void syncAhead(String name) throws IOException {
    if (isPending()) {
      dir.syncFile(name);
      dir.sync();
    }
  }

  /** Makes every change that a sync of this directory would make first. */
  public void settle() throws IOException {
    if (ready() instanceof NewLogDirectory lazy) {
      lazy.create();
    }
  }

  public boolean hasFailed() {
    return steps.stream().anyMatch(pending -> pending.failure != null);
  }

  /** Removed segments can be deleted even after a step has failed, since that frees space. */
  @Override
  public void delete(String name) throws IOException {
    (name.endsWith(FileNames.DELETED) && hasFailed() ? dir : ready()).delete(name);
  }

  @Override
  protected Directory ready() throws IOException {
    if (isPending()) {
      finish();
    }
    return dir;
  }

  @Override
  public Directory readyFor(String name) throws IOException {
    for (Pending pending : steps) {
      if (!pending.isDone && pending.nameParts.stream().anyMatch(name::contains)) {
        return ready();
      }
    }
    return dir;
  }
}
