// Menus. The browser's popover handles focus, Escape and screen readers.

import { html, useId, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';

/**
 * A button that opens a menu.
 * @param {{ label: any, title?: string, kind?: string, size?: string, shape?: string, look?: string, on?: boolean, children: any }} props
 * `look` replaces the button's class; `title` is required if the button shows only an icon;
 * `children` may be a function that receives `close`.
 */
export function Menu({ label, title, kind = 'plain', size, shape, look = 'btn', on, children }) {
  const id = useId();
  const [open, setOpen] = useState(false);
  const button = useRef(/** @type {HTMLButtonElement | null} */ (null));
  const menu = useRef(/** @type {HTMLElement | null} */ (null));

  useLayoutEffect(() => {
    if (!open || !menu.current || !button.current) return;
    const from = button.current.getBoundingClientRect();
    const { offsetWidth: width, offsetHeight: height } = menu.current;
    const below = from.bottom + 6 + height < innerHeight || from.top < height;
    menu.current.style.top = `${below ? from.bottom + 6 : from.top - 6 - height}px`;
    menu.current.style.left = `${Math.max(8, Math.min(from.left + width > innerWidth - 8 ? from.right - width : from.left, innerWidth - width - 8))}px`;
  }, [open]);

  const close = () => menu.current?.hidePopover();
  /** @param {KeyboardEvent} event */
  const move = event => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const items = [...(menu.current?.querySelectorAll('.item:not(:disabled)') ?? [])];
    if (!step || !items.length) return;
    event.preventDefault();
    const at = items.indexOf(/** @type {Element} */ (document.activeElement));
    /** @type {HTMLElement} */ (items[(at + step + items.length) % items.length]).focus();
  };

  return html`
    <button
      ref=${button}
      type="button"
      class=${look}
      data-kind=${kind}
      data-size=${size}
      data-shape=${shape}
      data-on=${on || undefined}
      popovertarget=${id}
      aria-haspopup="true"
      aria-expanded=${open}
      aria-label=${shape ? title : undefined}
      title=${title}>
      ${label}
    </button>
    <div
      ref=${menu}
      id=${id}
      class="menu"
      popover="auto"
      onToggle=${(/** @type {any} */ event) => setOpen(event.newState === 'open')}
      onKeyDown=${move}
      onClick=${(/** @type {any} */ event) => event.target.closest('a.item, button.item:not([data-stay])') && close()}>
      ${open && (typeof children === 'function' ? children(close) : children)}
    </div>
  `;
}

/** @param {{ icon?: string, href?: string, tone?: string, end?: any, stay?: boolean, disabled?: boolean, onClick?: () => void, children: any }} props */
export const Item = ({ icon, href, tone, end, stay, disabled, onClick, children }) => {
  const inside = html`
    ${icon && html`<${Icon} name=${icon} size="s" />`}
    <span>${children}</span>
    ${end && html`<span class="end">${end}</span>`}
  `;
  return href ? html`
    <a class="item" href=${href}>
      ${inside}
    </a>
  ` : html`
    <button type="button" class="item" data-tone=${tone} data-stay=${stay} disabled=${disabled} onClick=${onClick}>
      ${inside}
    </button>
  `;
};
