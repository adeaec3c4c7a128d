import { useData, withBase } from 'vitepress';
import { type Component, defineComponent, h, onMounted, ref, watch } from 'vue';

declare const mermaid: {
  initialize(config: { startOnLoad: boolean; theme: string }): void;
  render(id: string, source: string): Promise<{ svg: string }>;
};

let loading: Promise<unknown> | undefined;
let drawings = 0;

/** A Mermaid diagram. It shows its source until it is drawn. */
export const Diagram: Component = defineComponent(
  (props: { source: string }) => {
    const { isDark } = useData();
    const svg = ref('');
    const draw = async (): Promise<void> => {
      await loadMermaid();
      mermaid.initialize({ startOnLoad: false, theme: isDark.value ? 'dark' : 'neutral' });
      svg.value = (await mermaid.render(`diagram-${++drawings}`, props.source)).svg;
    };
    onMounted(() => watch(isDark, draw, { immediate: true }));
    return () =>
      svg.value === '' ? h('pre', props.source) : h('div', { class: 'diagram', innerHTML: svg.value });
  },
  { props: ['source'] },
);

/** The library has megabytes, so only a page with a diagram loads it. */
function loadMermaid(): Promise<unknown> {
  loading ??= new Promise((onload, onerror) => {
    const src = withBase('/mermaid.js');
    document.head.append(Object.assign(document.createElement('script'), { src, onload, onerror }));
  });
  return loading;
}
