package dev.tidemark.controller;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.KafkaStorageException;

/** Calls the controller from the data shard, and runs its replies on the data shard. */
public final class ControllerCalls {
  private final Controller controller;
  private final Shard control;
  private final Consumer<Runnable> data;
  private Runnable storageFailureHandler = () -> {};

  public ControllerCalls(Controller controller, Shard control, Shard data) {
    this(controller, control, (Consumer<Runnable>) data::execute);
  }

  /** {@code data} runs the replies on the data shard. */
  public ControllerCalls(Controller controller, Shard control, Consumer<Runnable> data) {
    this.controller = controller;
    this.control = control;
    this.data = data;
  }

  /** Sets the action to run on the data shard when the controller fails to write its log. */
  public void onStorageFailure(Runnable action) {
    storageFailureHandler = action;
  }

  /**
   * Runs {@code call} on the control shard. {@code reply} is called on the data shard, after the
   * resulting metadata is published there.
   */
  public <T> void call(BiConsumer<Controller, Reply<T>> call, Reply<T> reply) {
    control.execute(() -> call.accept(controller, new OnData<>(reply)));
  }

  /** Like {@link #call}, for an admin request that takes turns with those of other clients. */
  public <T> void callFor(String client, BiConsumer<Controller, Reply<T>> call, Reply<T> reply) {
    control.execute(() -> call.accept(controller, new ClientReply<>(client, new OnData<>(reply))));
  }

  /** Runs a call that has no reply on the control shard. */
  public void execute(Consumer<Controller> call) {
    control.execute(() -> call.accept(controller));
  }

  private final class OnData<T> implements Reply<T> {
    private final Reply<T> reply;

    OnData(Reply<T> reply) {
      this.reply = reply;
    }

    @Override
    public void succeed(T result) {
      data.accept(() -> reply.succeed(result));
    }

    @Override
    public void fail(Throwable cause) {
      data.accept(() -> {
        if (cause instanceof KafkaStorageException) {
          storageFailureHandler.run();
        }
        reply.fail(cause);
      });
    }
  }
}
