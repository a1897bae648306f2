package dev.tidemark.server.declared;

import org.apache.kafka.clients.admin.Admin;

/** The requests that bring one section of the file into effect. Each reports what was rejected. */
interface Section {
  /** Asks the cluster whether it would accept the changes, where Kafka has a request for that. */
  default void validate(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {}

  /** Changes what exists, under the ACLs with which that was validated. */
  default void change(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {}

  /** Adds, after the new ACLs. */
  void put(Admin admin, Problems problems) throws DeclarationException, InterruptedException;

  void delete(Admin admin, Problems problems) throws DeclarationException, InterruptedException;
}
