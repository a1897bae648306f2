package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.Trace;
import dev.tidemark.virtual.VirtualNetwork;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Not in the trap's own package, whose frames do not count towards a call site. */
class ExceptionTrapTest {
  private final Scheduler scheduler = new Scheduler(new Trace(null));
  private final SimNode node = new SimNode("a", new VirtualNetwork(scheduler, 1), 1, 0, 0);
  private final SimShard shard = node.newShard("shard-0");
  private final List<String> done = new ArrayList<>();

  private void first() {
    done.add("first at " + shard.clock().wallMs());
  }

  private void second() {
    done.add("second at " + shard.clock().wallMs());
  }

  private void run(ExceptionTrap trap, Runnable... events) {
    node.setTrap(trap, (where, failure) -> done.add("thrown"));
    List.of(events).forEach(shard::execute);
    scheduler.runForMs(1);
  }

  @Test
  void aTrapThatIsSetAgainThrowsOnlyWhereItHasThrown() {
    ExceptionTrap trap = new ExceptionTrap(PortCall.CLOCK, false, any -> true, 0);
    run(trap, this::first);
    run(trap.again(), this::second, this::first);

    assertThat(done).containsExactly("thrown", "second at 1", "thrown");
  }

  @Test
  void aTrapForAPackageIgnoresTheCallsOfOthers() {
    run(ExceptionTrap.inPackage("transaction", PortCall.CLOCK, 0), this::first);
    run(ExceptionTrap.inPackage("sim", PortCall.CLOCK, 0), this::first);

    assertThat(done).containsExactly("first at 0", "thrown");
  }
}
