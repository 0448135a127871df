// The pictures of a product. The browser does the swiping and panning, because both are scrolling.

/** Size of an enlarged picture, as a multiple of the size at which it fits the screen. */
const ZOOM = 2.5;
/** @type {Record<string, number>} */
const STEPS = { ArrowLeft: -1, ArrowRight: 1 };

/** @param {Element} strip */
const positionIn = strip => Math.round(strip.scrollLeft / strip.clientWidth);

/** The first picture follows the last. @param {Element} strip @param {number} at */
const turnTo = (strip, at) => strip.scrollTo(((at + strip.children.length) % strip.children.length) * strip.clientWidth, 0);

/** Shows the part of an enlarged picture that belongs to a point of the screen. @param {Element} slide @param {{ x: number, y: number }} point */
function pan(slide, { x, y }) {
  slide.scrollTo((slide.scrollWidth / slide.clientWidth - 1) * x, (slide.scrollHeight / slide.clientHeight - 1) * y);
}

/** @param {Element} slide @param {boolean} isOn */
function zoom(slide, isOn) {
  const picture = /** @type {HTMLImageElement} */ (slide.firstElementChild);
  const fitted = Math.min(slide.clientWidth, (slide.clientHeight * picture.naturalWidth) / picture.naturalHeight);
  // A long strip must become readable too.
  const width = Math.max(ZOOM * fitted, Math.min(picture.naturalWidth, slide.clientWidth));
  picture.style.width = isOn ? `${width}px` : '';
  slide.toggleAttribute('data-zoomed', isOn);
}

/** @param {HTMLDialogElement} viewer @param {HTMLElement} strip */
function openViewer(viewer, strip) {
  const large = /** @type {HTMLElement} */ (strip.cloneNode(true));
  const slides = [...large.querySelectorAll('a')];
  for (const slide of slides) {
    slide.firstElementChild?.removeAttribute('srcset');
    slide.onpointermove = event => void (event.pointerType === 'mouse' && pan(slide, event));
    slide.onclick = event => {
      event.preventDefault();
      zoom(slide, !slide.hasAttribute('data-zoomed'));
      pan(slide, event);
    };
  }

  /** @param {number} by */
  const step = by => {
    zoom(slides[positionIn(large)], false);
    turnTo(large, positionIn(large) + by);
  };
  for (const button of viewer.querySelectorAll('button'))
    button.onclick = () => (button.value === 'close' ? viewer.close() : step(Number(button.value)));
  viewer.onkeydown = event => {
    const isPanning = document.activeElement?.hasAttribute('data-zoomed');
    if (isPanning || !STEPS[event.key]) return;
    event.preventDefault();
    step(STEPS[event.key]);
  };
  large.onscroll = () => viewer.open && turnTo(strip, positionIn(large));
  viewer.onclose = () => large.remove();

  viewer.append(large);
  viewer.showModal();
  turnTo(large, positionIn(strip));
}

/** @param {HTMLElement} strip */
export function start(strip) {
  const viewer = /** @type {HTMLDialogElement | null} */ (document.querySelector('.viewer'));
  const thumbnails = () => /** @type {HTMLElement[]} */ ([...document.querySelectorAll('.gallery .few a')]);
  strip.onscroll = () => {
    for (const [at, link] of thumbnails().entries()) link.ariaCurrent = at === positionIn(strip) ? 'true' : null;
  };
  strip.onclick = event => {
    if (!viewer || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    openViewer(viewer, strip);
  };
  for (const [at, link] of thumbnails().entries())
    link.onclick = event => {
      event.preventDefault();
      turnTo(strip, at);
    };

  const current = [...strip.children].findIndex(slide => slide.hasAttribute('data-current'));
  strip.toggleAttribute('data-ready', true);
  turnTo(strip, Math.max(0, current));
}
