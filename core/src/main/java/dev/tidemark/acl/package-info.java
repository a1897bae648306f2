/** Decides from the ACLs in the metadata what a principal may do. */
@NullMarked
package dev.tidemark.acl;

import org.jspecify.annotations.NullMarked;
