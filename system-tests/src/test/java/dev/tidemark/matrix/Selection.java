package dev.tidemark.matrix;

import java.util.List;
import java.util.stream.Stream;

/** The rows and columns that a run has. */
record Selection(List<Client> clients, List<Log> logs, List<Fault> faults) {
  static final Selection ALL =
      new Selection(List.of(Client.values()), List.of(Log.values()), List.of(Fault.values()));

  /**
   * Takes the constants that {@code tidemark.matrix.clients}, {@code .logs} and {@code .faults}
   * list.
   */
  static Selection fromProperties() {
    return new Selection(
        listed("clients", Client.class), listed("logs", Log.class), listed("faults", Fault.class));
  }

  private static <E extends Enum<E>> List<E> listed(String property, Class<E> type) {
    String names = System.getProperty("tidemark.matrix." + property);
    return names == null
        ? List.of(type.getEnumConstants())
        : Stream.of(names.split(",", -1))
            .filter(name -> !name.equals("none"))
            .map(name -> Enum.valueOf(type, name))
            .toList();
  }

  Selection onKafka() {
    return new Selection(clients, logs.stream().filter(Log::existsInKafka).toList(), faults);
  }

  /** The clients and columns of these cells. */
  Selection of(List<Results.Cell> cells) {
    var columns = cells.stream().map(Results.Cell::column).toList();
    return new Selection(
        cells.stream().map(Results.Cell::client).distinct().toList(),
        logs.stream().filter(columns::contains).toList(),
        faults.stream().filter(columns::contains).toList());
  }

  List<String> topics() {
    return logs.stream().map(Log::topic).toList();
  }
}
