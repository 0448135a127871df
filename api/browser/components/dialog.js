// A modal dialog. The browser's <dialog> handles focus, Escape and screen readers.

import { t } from '../lib/i18n.js';
import { html, useId, useLayoutEffect, useRef } from '../lib/ui.js';
import { Icon } from './basic.js';

/**
 * `Enter` in a field presses the main button of the footer.
 * @param {{ title: string, note?: any, size?: 'l', onClose: () => void, footer?: any, children?: any }} props
 */
export function Dialog({ title, note, size, onClose, footer, children }) {
  const id = useId();
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    if (!dialog?.querySelector('[autofocus]')) dialog?.focus();
    return () => dialog?.close();
  }, []);
  /** @param {KeyboardEvent} event */
  const press = event => {
    if (event.key !== 'Enter' || event.isComposing || !(event.target instanceof HTMLInputElement)) return;
    event.preventDefault();
    event.stopPropagation();
    /** @type {HTMLElement | null | undefined} */ (element.current?.querySelector('footer [data-kind="main"]'))?.click();
  };
  return html`
    <dialog
      ref=${element}
      tabindex="-1"
      class="dialog"
      data-size=${size}
      aria-labelledby=${id}
      onKeyDown=${press}
      onCancel=${(/** @type {Event} */ event) => {
        event.preventDefault();
        onClose();
      }}>
      <header>
        <div>
          <h2 id=${id}>${title}</h2>
          ${note && html`<p>${note}</p>`}
        </div>
        <button
          type="button"
          class="btn"
          data-kind="quiet"
          data-shape="square"
          data-size="s"
          aria-label=${t('Close')}
          onClick=${onClose}>
          <${Icon} name="x" />
        </button>
      </header>
      <div class="content">${children}</div>
      ${footer && html`<footer>${footer}</footer>`}
    </dialog>
  `;
}
