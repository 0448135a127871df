// Draws an agent's poster on the page's canvas `#poster`.

import { t } from '@/lib/texts';

type Canvas = WechatMiniprogram.Canvas;
type Picture = WechatMiniprogram.Image;
type Pen = WechatMiniprogram.CanvasRenderingContext.CanvasRenderingContext2D;
type Poster = { shopName: string; agentName: string; hint: string; accent: string; codeUrl: string; pictureUrl?: string };

const WIDTH = 750;
const HEIGHT = 1_110;
const BORDER = 30;
const SIDE = WIDTH - 2 * BORDER;
const CODE_SIDE = 270;
const TEXT_WIDTH = 340;
const LOAD_TIMEOUT_MS = 8_000;

const findCanvas = () =>
  new Promise<Canvas>(done =>
    uni
      .createSelectorQuery()
      .select('#poster')
      .node(() => {})
      .exec(([found]) => done(found?.node)),
  );

function load(canvas: Canvas, url: string): Promise<Picture> {
  const browser = () => new (globalThis as unknown as { Image: new () => Picture }).Image();
  const picture = BUILD.platform === 'web' ? browser() : canvas.createImage();
  return new Promise((done, fail) => {
    picture.onload = () => done(picture);
    picture.onerror = fail;
    picture.src = url;
    setTimeout(fail, LOAD_TIMEOUT_MS);
  });
}

/** WeChat on iOS may never report a `data:` URL that it has loaded before, so it gets a new file each time. */
async function loadCode(canvas: Canvas, url: string): Promise<Picture> {
  if (BUILD.platform !== 'wechat') return load(canvas, url);

  const files = wx.getFileSystemManager();
  const [, format, content] = url.split(/^data:image\/|;base64,/);
  const filePath = `${wx.env.USER_DATA_PATH}/code-${Date.now()}.${format}`;
  files.writeFileSync(filePath, content, 'base64');
  setTimeout(() => files.unlink({ filePath }), 2 * LOAD_TIMEOUT_MS);
  return load(canvas, filePath);
}

/** Shortens a text that would reach into the code. */
function write(pen: Pen, text: string, y: number, font: string, colour: string): void {
  pen.font = `${font} sans-serif`;
  pen.fillStyle = colour;

  const signs = Array.from(text);
  while (signs.length > 1 && pen.measureText(signs.join('')).width > TEXT_WIDTH) signs.splice(-2, 2, '…');
  pen.fillText(signs.join(''), 2 * BORDER, y);
}

function saved(canvas: Canvas): Promise<string> {
  if (BUILD.platform === 'web') return Promise.resolve(canvas.toDataURL('image/png', 1));

  // The typings know only the canvas of earlier versions.
  const options = { canvas, destWidth: WIDTH, destHeight: HEIGHT } as unknown as UniApp.CanvasToTempFilePathOptions;
  return new Promise((done, fail) => uni.canvasToTempFilePath({ ...options, success: file => done(file.tempFilePath), fail }));
}

/** Returns the path of the poster's file. It does without a picture that cannot be loaded. */
export async function drawPoster({ shopName, agentName, hint, accent, codeUrl, pictureUrl }: Poster): Promise<string> {
  const canvas = await findCanvas();
  const [code, picture] = await Promise.all([
    loadCode(canvas, codeUrl),
    pictureUrl && load(canvas, pictureUrl).catch(() => undefined),
  ]);
  canvas.width = WIDTH;
  canvas.height = HEIGHT;

  const pen: Pen = canvas.getContext('2d');
  pen.fillStyle = accent;
  pen.fillRect(0, 0, WIDTH, HEIGHT);
  pen.fillStyle = '#ffffff';
  pen.fillRect(BORDER, BORDER, SIDE, HEIGHT - 2 * BORDER);

  if (picture) {
    const cut = Math.min(picture.width, picture.height);
    pen.drawImage(picture, (picture.width - cut) / 2, (picture.height - cut) / 2, cut, cut, BORDER, BORDER, SIDE, SIDE);
  }

  // Alipay's codes are higher than wide.
  const place = picture ? { x: 560, y: 900, side: CODE_SIDE } : { x: WIDTH / 2, y: 410, side: 2 * CODE_SIDE };
  const width = (place.side * code.width) / code.height;
  pen.drawImage(code, place.x - width / 2, place.y - place.side / 2, width, place.side);

  write(pen, shopName, 825, 'bold 44px', '#1f2329');
  write(pen, agentName, 895, '30px', '#1f2329');
  write(pen, t('Come and have a look'), 940, '30px', '#1f2329');
  write(pen, hint, 1_015, '24px', '#737780');
  return saved(canvas);
}
