import { isPromise } from '../consumer/handler-pool.ts';

/** A value that is a promise only if a schema or a handler is asynchronous. */
export type Eventually<Value> = Value | Promise<Value>;

/** Like `then`, but a value that is ready costs no promise. */
export function andThen<Value, Result>(
  value: Eventually<Value>,
  next: (value: Value) => Eventually<Result>,
): Eventually<Result> {
  return isPromise(value) ? Promise.resolve(value as Promise<Value>).then(next) : next(value as Value);
}

/** Like `catch`, for work that can throw or reject. */
export function orElse<Value>(
  work: () => Eventually<Value>,
  recover: (error: unknown) => Value,
): Eventually<Value> {
  try {
    const value = work();
    return isPromise(value) ? Promise.resolve(value as Promise<Value>).catch(recover) : value;
  } catch (error) {
    return recover(error);
  }
}
