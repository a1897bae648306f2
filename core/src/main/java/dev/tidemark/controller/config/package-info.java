/** Changes to configs, features, ACLs, quotas and credentials. */
@NullMarked
package dev.tidemark.controller.config;

import org.jspecify.annotations.NullMarked;
