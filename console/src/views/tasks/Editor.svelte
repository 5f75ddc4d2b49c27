<!-- A text area with line numbers that keeps the indentation. Tab still moves the focus. -->
<script lang="ts">
  interface Props {
    text: string;
    readonly: boolean;
    /** The line of an error, or 0. */
    marked: number;
    onchange: (text: string) => void;
  }
  let { text, readonly, marked, onchange }: Props = $props();

  let scrolled = $state(0);
  const lines = $derived(Array.from(text.split('\n'), (_, i) => i + 1));

  function indent(event: KeyboardEvent & { currentTarget: HTMLTextAreaElement }) {
    if (event.key !== 'Enter' || event.isComposing || readonly) return;
    const area = event.currentTarget;
    const line = area.value.slice(0, area.selectionStart).split('\n').at(-1) ?? '';
    const margin = `${/^\s*/.exec(line)?.[0] ?? ''}${line.trimEnd().endsWith(':') ? '    ' : ''}`;
    // Only this way of inserting keeps the browser's undo history.
    if (document.execCommand('insertText', false, `\n${margin}`)) event.preventDefault();
  }
</script>

<div class="editor">
  <div class="numbers mono" aria-hidden="true">
    <div style:translate="0 {-scrolled}px">
      {#each lines as line (line)}<div class={{ marked: line === marked }}>{line}</div>{/each}
    </div>
  </div>
  <textarea
    class="mono"
    aria-label="Script"
    value={text}
    {readonly}
    spellcheck="false"
    autocapitalize="off"
    placeholder="print(get('/devices/local:cpu_percent'))"
    oninput={(event) => onchange(event.currentTarget.value)}
    onkeydown={indent}
    onscroll={(event) => (scrolled = event.currentTarget.scrollTop)}></textarea>
</div>

<style>
  .editor {
    display: flex;
    flex: 1;
    min-height: 0;
  }
  .numbers {
    flex: none;
    width: 48px;
    overflow: hidden;
    padding-top: 12px;
    background: var(--sunken);
    color: var(--text-3);
    text-align: right;
  }
  .numbers div div {
    padding-right: 10px;
  }
  .marked {
    background: var(--critical-soft);
    color: var(--critical);
    font-weight: 600;
  }
  textarea {
    flex: 1;
    min-width: 0;
    padding: 12px;
    border: 0;
    outline-offset: -2px;
    background: none;
    resize: none;
    tab-size: 4;
    white-space: pre;
  }
</style>
