import { Converter } from 'typedoc';

/**
 * A plugin of TypeDoc. Deprecated names keep working, but new programs should not find them.
 * @param {import('typedoc').Application} app
 */
export function load({ converter }) {
  converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    const deprecated = Object.values(project.reflections).filter((one) => one.isDeprecated());
    for (const reflection of deprecated) project.removeReflection(reflection);
  });
}
