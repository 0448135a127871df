//! Each provider's file as it is downloaded, and the ways in which it can be the wrong one.

use PaymentMethod::{Alipay, Paypal, Stripe, Unionpay, Wechat};
use agora_tables::ArchiveWriter;
use encoding_rs::GBK;

use super::*;

const WECHAT: &str = "\u{feff}\
交易时间,商户号,微信订单号,商户订单号,交易状态,货币种类,微信退款单号,商户退款单号,退款金额,商品名称,手续费,订单金额,申请退款金额\r
`2026-11-20 08:00:00,`2088,`41,`p1,`SUCCESS,`CNY,`0,`0,`0.00,`\"茶\\,杯,壶,`0.60000,`100.00,`0.00\r
`2026-11-20 23:59:59,`2088,`41,`p1,`REFUND,`CNY,`51,`r1,`19.00,`茶,`-0.12000,`0.00,`20.00\r
总交易单数,退款总金额,手续费总金额,订单总金额,申请退款总金额\r
`2,`19.00,`0.48000,`100.00,`20.00\r
";
const ALIPAY: &str = "#支付宝业务明细查询
#账号：[20880156]
#起始日期：[2026年11月20日 00:00:00]   终止日期：[2026年11月21日 00:00:00]
支付宝交易号,商户订单号,业务类型,商品名称,创建时间,完成时间,订单金额（元）,商家实收（元）,退款批次号/请求号,服务费（元）,备注
41\t,p1\t,交易\t,\"茶,杯,2026-11-19 23:59:00,2026-11-20 08:00:00,100.00,95.00,\t,-0.60,
41\t,p1\t,退款\t,茶,2026-11-19 23:59:00,2026-11-20 23:59:59,-20.00,-19.00,r1\t,0.12,破损,退回
#交易合计：1笔，商家实收共95.00元，商家优惠共5.00元
#退款合计：1笔，商家实收退款共-19.00元，商家优惠退款共-1.00元
";
const STRIPE: &str = "\
balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,payment_metadata[pay_no],refund_metadata[refund_no]
txn_0,2026-11-19 23:59:59,cny,7.00,0.10,6.90,charge,p0,
txn_1,2026-11-20 00:00:00,cny,100.00,0.40,99.60,charge,p1,
txn_2,2026-11-20 15:59:59,cny,-20.00,0.00,-20.00,refund,p1,r1
txn_3,2026-11-20 16:00:00,cny,-50.00,0.00,-50.00,payout,,
txn_4,2026-11-20 16:00:00,cny,-0.08,0.00,-0.08,fee,,
";
/// sheltermanager/asm3#826: the byte order mark hid a column. egh/ledger-autosync#34: thousands failed.
const PAYPAL: &str = "\u{feff}\
\"Date\",Time,TimeZone,Status,Currency,Gross,Net,Transaction ID,Reference Txn ID,Custom Number,Transaction Event Code,Balance Impact
11/19/2026,15:59:59,PST,Completed,USD,7.00,6.50,A0,,p0,T0006,Credit
11/19/2026,16:00:00,PST,Completed,USD,\"1,560.00\",\"1,491.06\",A1,,p1,T0006,Credit
11/19/2026,16:00:00,PST,Completed,USD,\"1,560.00\",,A1,,p1,T0006,Memo
11/20/2026,01:00:00,PST,Pending,USD,9.00,9.00,A2,,p2,T0006,Credit
11/20/2026,02:00:00,PST,Completed,USD,-50.00,-50.00,A3,A1,p1,T0200,Debit
11/20/2026,07:00:00,PST,Completed,USD,-20.00,-19.50,A4,A1,p1,T1107,Debit
";
/// The content of the first three files, with times in UTC.
const CONTENT: &str = "Payment p1 100.00 CNY 0h; Refund r1 20.00 CNY 15h; 0.48 CNY";

fn expected(provider: PaymentMethod) -> ExpectedStatement<'static> {
    ExpectedStatement { provider, date: "2026-11-20", merchant: "2088", to_utc: None }
}

fn content(file: &[u8], expected: &ExpectedStatement<'_>) -> String {
    match read_statement(file, expected) {
        Ok(Statement { rows, fees, .. }) => {
            let rows = rows
                .iter()
                .map(|row| format!("{:?} {} {} {}h", row.kind, row.number, row.amount, row.at_ms / 3_600_000 % 24));
            rows.chain(fees.iter().map(ToString::to_string)).collect::<Vec<_>>().join("; ")
        }
        Err(error) => error.code().to_owned(),
    }
}

#[track_caller]
fn check(provider: PaymentMethod, file: impl AsRef<[u8]>, result: &str) {
    assert_eq!(content(file.as_ref(), &expected(provider)), result);
}

fn zip(texts: &[(&str, &str)]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut archive = ArchiveWriter::new(&mut bytes);
    for (name, text) in texts {
        archive.begin(name).unwrap();
        archive.write(&GBK.encode(text).0).unwrap();
    }
    archive.finish().unwrap();
    bytes
}

fn gzip(text: &str) -> Vec<u8> {
    let deflated = miniz_oxide::deflate::compress_to_vec(text.as_bytes(), 6);
    let trailer = [crc32fast::hash(text.as_bytes()), text.len() as u32].map(u32::to_le_bytes);
    [b"\x1f\x8b\x08\x08\0\0\0\0\0\x03bill.csv\0", &deflated[..], trailer.as_flattened()].concat()
}

#[test]
fn files_are_read_packed_and_unpacked() {
    check(Wechat, WECHAT, CONTENT);
    check(Wechat, gzip(WECHAT), CONTENT);
    check(Wechat, WECHAT.replace(",订单金额", ",总金额").replace("订单总金额", "总交易额"), CONTENT);
    check(Wechat, "<xml><return_msg>No Bill Exist</return_msg></xml>", "");
    check(Wechat, WECHAT.replace(',', ", ").replace('\r', ","), CONTENT);
    check(Alipay, ALIPAY, CONTENT);
    check(Alipay, GBK.encode(&format!("#---\n{ALIPAY}")).0, CONTENT);
    check(
        Alipay,
        zip(&[("a.csv", "#支付宝业务汇总查询\n门店编号,商家实收（元）\n合计,76.00"), ("b.csv", ALIPAY)]),
        CONTENT,
    );
    check(Stripe, STRIPE, CONTENT);
    check(Stripe, STRIPE.replace(',', ";").replace('.', ","), CONTENT);
}

#[test]
fn a_truncated_bill_never_loses_a_row() {
    for (provider, file) in
        [(Wechat, WECHAT.into()), (Wechat, gzip(WECHAT)), (Alipay, ALIPAY.into()), (Alipay, zip(&[("a.csv", ALIPAY)]))]
    {
        for length in 0..file.len() {
            if read_statement(&file[..length], &expected(provider)).is_ok() {
                check(provider, &file[..length], CONTENT);
            }
        }
    }
}

#[test]
fn wrong_and_edited_files_are_refused() {
    for (provider, file) in [(Wechat, WECHAT), (Alipay, ALIPAY), (Stripe, STRIPE)] {
        check(provider, file.replace("2026", "2025"), "WRONG_DAY");
        check(provider, file.replacen("100.00,", "10.00,", 1).replace("95.00,", "9.50,"), "INCOMPLETE");
        check(provider, file.replace("100.00", "100.001"), "DAMAGED");
        check(provider, file.replace("p1", "2.02611E+27"), "DAMAGED");
        check(provider, file.replace("2026-11-20", "8/1/26"), "DAMAGED");
        for other in [
            "",
            "<html>502</html>",
            "微信支付账单明细,,,",
            "电子客户回单",
            if provider == Wechat { ALIPAY } else { WECHAT },
        ] {
            check(provider, other, "WRONG_FILE");
        }
    }
    check(Wechat, WECHAT.replace("2088", "1900"), "WRONG_ACCOUNT");
    check(Alipay, ALIPAY.replace("2088", "1900"), "WRONG_ACCOUNT");
    check(Wechat, WECHAT.repeat(2), "INCOMPLETE");
    check(Wechat, WECHAT.replace("商户退款单号", "备注"), "WRONG_FILE");
    check(Alipay, zip(&[("a.csv", ALIPAY), ("b.csv", ALIPAY)]), "WRONG_FILE");
    // The writer refuses a name that it has already.
    let mut same_names = zip(&[("a.csv", ALIPAY), ("b.csv", ALIPAY)]);
    while let Some(at) = same_names.windows(5).position(|name| name == b"b.csv") {
        same_names[at] = b'a';
    }
    check(Alipay, same_names, "INCOMPLETE");
    check(Stripe, STRIPE.replace('.', ""), "WRONG_FILE");
}

#[test]
fn stripe_needs_the_zone_of_local_times() {
    let file = STRIPE.replace("created_utc", "created");
    check(Stripe, &file, "TIME_ZONE_REQUIRED");
    let berlin = ExpectedStatement { to_utc: Some(&|ms| ms - 3_600_000), ..expected(Stripe) };
    assert_eq!(content(file.as_bytes(), &berlin), "Refund r1 20.00 CNY 14h; 0.08 CNY");
}

#[test]
fn stripe_shows_what_the_buyer_paid_and_disputed() {
    let file = "id,Type,Amount,Fee,Net,Currency,Created (UTC),Customer Facing Amount,Customer Facing Currency,pay_no (metadata)
txn_1,charge,\"6,10\",\"0,40\",\"5,70\",eur,2026-11-20 7:48,1000,jpy,p1
txn_2,adjustment,\"-6,10\",\"15,00\",\"-21,10\",eur,2026-11-20 09:00,,,p1";
    check(Stripe, file, "Payment p1 1000 JPY 7h; Reversal p1 6.10 EUR 9h; 15.40 EUR; 0 JPY");
}

#[test]
fn a_row_of_stripe_without_its_source_cannot_be_booked() {
    let statement = read_statement(STRIPE.replace(",p1,r1", ",p1,").as_bytes(), &expected(Stripe)).unwrap();
    assert!(statement.rows.len() == 2 && statement.rows.iter().all(|row| row.reversal.is_none()), "{statement:?}");
}

#[test]
fn paypals_download_is_read_in_the_format_of_its_country() {
    let day = "Payment p1 1560.00 USD 0h; Refund  20.00 USD 15h; 68.44 USD";
    check(Paypal, PAYPAL, day);
    check(Paypal, PAYPAL.replace("11/20", "20/11").replace("11/19", "19/11"), day);
    let refund = read_statement(PAYPAL.as_bytes(), &expected(Paypal)).unwrap().rows.remove(1);
    assert_eq!(refund.reversal.unwrap().payment, "A1");

    // OCA/bank-statement-import#7: German files failed.
    let german = "\
Datum;Uhrzeit;Zeitzone;Status;Währung;Brutto;Netto;Transaktionscode;Zugehöriger Transaktionscode;Zollnummer;Transaktionsereigniscode
21.11.2026;00:30:00;CET;Abgeschlossen;EUR;3.100,55;3.000,00;A1;;p1;T0006";
    check(Paypal, german, "Payment p1 3100.55 EUR 23h; 100.55 EUR");

    let march = ExpectedStatement { date: "2026-03-04", to_utc: Some(&|ms| ms + 8 * 3_600_000), ..expected(Paypal) };
    for date in ["03/04", "04/03"] {
        let file = PAYPAL.replace("11/19", "03/03").replace("11/20", date).replace("PST", "AKDT");
        assert_eq!(content(file.as_bytes(), &march), day, "{date}");
    }

    // nicolettas-muggelbude/RechnungsFee#248: another report of PayPal was read as empty.
    check(Paypal, PAYPAL.replace("Transaction Event Code", "Description"), "WRONG_FILE");
    check(Paypal, PAYPAL.replace("PST", "CST"), "TIME_ZONE_REQUIRED");
    check(Paypal, PAYPAL.replace("2026", "2025"), "WRONG_DAY");
    check(Paypal, PAYPAL.replace("-19.50", "much"), "DAMAGED");
    check(Paypal, PAYPAL.replace("07,Debit", ""), "INCOMPLETE");
}

/// The sample of UnionPay's SDK. Its summary has 13,227.00 CNY of sales and 79.36 CNY of fees, and names
/// the day before that of its rows.
#[test]
fn unionpays_own_sample_adds_up_to_its_summary() {
    let file = include_bytes!("unionpay-sample.zip");
    let own = ExpectedStatement { date: "2015-09-05", merchant: "802310048993424", ..expected(Unionpay) };

    let Statement { rows, fees, .. } = read_statement(file, &own).unwrap();
    assert_eq!(rows.iter().map(|row| row.amount.minor).sum::<i64>(), 1_322_700);
    assert_eq!(fees[0].minor, 7_936);
    assert_eq!(content(file, &ExpectedStatement { date: "2015-09-06", ..own }), "WRONG_DAY");
}

#[test]
fn unionpays_day_begins_at_23_and_has_its_adjustments() {
    let start =
        |code: &str, time: &str, minor: u32| format!("{code} {0:23} 067402 {time} {0:19} {minor:012} 5411 07", "");
    let row = |start: String, number: &str, fee: &str, kind: &str| {
        format!("{start} {0:021} 01 {number:32} {1:20} {fee} {1:34} {kind} {1:74} {2:15} 备注\r\n", 7, "", "2088")
    };
    let payment = row(start("S22", "1119230500", 10_000), "p1", "D000000000060", "01");
    let file = payment + &row(start("S30", "1120225900", 2_000), "r1", "C000000000012", "04");
    let rows = "Payment p1 100.00 CNY 15h; Refund r1 20.00 CNY 14h";
    // wxpay/WXPay-SDK-Java#15: a further line break became part of a cell.
    for saved in [file.clone(), format!("\u{feff}{file}\n\n"), file.replace("\r\n", "\r")] {
        check(Unionpay, saved, &format!("{rows}; 0.48 CNY"));
    }

    check(Unionpay, file.replace("C000000000012", "D000000000012"), &format!("{rows}; 0.72 CNY"));

    let previous = "01 067401 1101080000 1101 000000000500";
    let adjustment =
        format!("{} {previous} C000000000003 D000000000497 {:15} {:15}", start("E23", "1120080000", 500), "", "2088");
    let archive = zip(&[("RD", "汇总"), ("ZM_2088", &file), ("ZME_2088", &adjustment)]);
    check(Unionpay, archive, &format!("{rows}; Reversal E23 067402 5.00 CNY 0h; 0.45 CNY"));
    check(Unionpay, adjustment.replace("2088", "2089"), "WRONG_ACCOUNT");
    // binarywang/WxJava#1275: a file had fewer columns than its reader expected.
    check(Unionpay, zip(&[("ZM_2088", &file), ("ZME_2088", &adjustment[..90])]), "DAMAGED");

    let new_year = ExpectedStatement { date: "2027-01-01", ..expected(Unionpay) };
    assert!(content(file.replace("1119", "1231").as_bytes(), &new_year).starts_with(rows));
    check(Unionpay, file.replace("111923", "111912"), "WRONG_DAY");
    check(Unionpay, file.replace("2088", "2089"), "WRONG_ACCOUNT");
    check(Unionpay, &file[..file.len() - 60], "DAMAGED");
    // binarywang/weixin-java-pay-demo#138: the empty file of a day without sales was an error.
    check(Unionpay, zip(&[("ZM_2088", "")]), "");
    check(Unionpay, zip(&[("empty", ""), ("other", PAYPAL)]), "WRONG_FILE");
    check(Unionpay, PAYPAL, "WRONG_FILE");
}
