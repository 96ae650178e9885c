# ordeal run --plan docs/examples/app/postgres/outbox.yaml
name: outbox
app:
  command: python3 relay.py
  instances: 1
  promise: at-least-once
  env: {PGHOST: db, PGUSER: postgres}
  services:
    db: {command: sh server.sh, port: 5432}
  inputs:
    - feed: command:psql --quiet --single-transaction --set ON_ERROR_STOP=1 --file -
      value: insert into outbox (key, event) values ('{key}', '{id}');
