/** The address of a screen is `#name/argument/…`, so that people can share it. */
import { signal } from '@preact/signals';

export const route = signal(read());
addEventListener('hashchange', () => {
  route.value = read();
});

export const href = (...parts: readonly string[]): string => `#${parts.map(encodeURIComponent).join('/')}`;

function read(): readonly string[] {
  try {
    return location.hash.slice(1).split('/').map(decodeURIComponent);
  } catch {
    return [];
  }
}
