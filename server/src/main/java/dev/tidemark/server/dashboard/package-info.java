/**
 * The dashboard: its files, and the cluster state that the page polls. Its JSON is private to the
 * page.
 */
@NullMarked
package dev.tidemark.server.dashboard;

import org.jspecify.annotations.NullMarked;
