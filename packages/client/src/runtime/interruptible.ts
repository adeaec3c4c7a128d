/**
 * Makes `return` and `throw` of a generator call `interrupt` first. A generator runs them only
 * after its pending `next`, so `interrupt` must end the wait of that call.
 */
export function interruptible<T>(
  generator: AsyncGenerator<T, void, void>,
  interrupt: () => unknown,
): AsyncGenerator<T, void, void> {
  const end = generator.return.bind(generator);
  const fail = generator.throw.bind(generator);
  generator.return = (value) => {
    interrupt();
    return end(value);
  };
  generator.throw = (error) => {
    interrupt();
    return fail(error);
  };
  return generator;
}
