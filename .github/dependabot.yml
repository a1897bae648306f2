version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    ignore:
      # The core builds on Kafka's internal classes, so an upgrade follows core/src/main/kafka/README.md.
      - dependency-name: org.apache.kafka:*
        update-types: [version-update:semver-major, version-update:semver-minor]
      # It must run on the old Maven that it rejects.
      - dependency-name: org.apache.maven.plugins:maven-enforcer-plugin
      # Version 3 needs Jackson 3.
      - dependency-name: com.networknt:json-schema-validator
        update-types: [version-update:semver-major]
    groups:
      libraries:
        patterns: ['*']
        update-types: [minor, patch]
  - package-ecosystem: npm
    directory: /.ci/node
    schedule:
      interval: monthly
    ignore:
      - dependency-name: uplot
    groups:
      tools:
        patterns: ['*']
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
