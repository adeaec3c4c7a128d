-- Messages that are committed in the database, and wait for the relay.
create table outbox (
  id bigint generated always as identity primary key,
  -- The checks refuse a message in your transaction, so that it can't stop the relay later.
  message_group text not null check (octet_length(message_group) between 1 and 256),
  value text not null check (octet_length(value) <= 262144),
  -- The relay's number for this message in its group. The relay writes it before it sends.
  producer_sequence bigint
);
