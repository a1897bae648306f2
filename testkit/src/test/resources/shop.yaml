topics:
  orders:
    partitions: 2
    replication-factor: 3
    configs:
      tidemark.commit.slack: 1
      min.insync.replicas: 2
users:
  shop:
    password-env: SHOP_PASSWORD
acls:
  - principal: User:shop
    topic: orders
    operations: write
