//! Placing orders.

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, ORDERS, "placeOrder", place)
            .about("Places an order and reserves its stock. A rejection lists every SKU without enough stock.")
            .takes("NewOrder")
            .makes("Order"),
        Endpoint::write(Method::POST, "/api/v2/orders/batch", "placeOrders", place_many)
            .about("Places up to 100 orders under one idempotency key. Each is accepted or rejected independently.")
            .takes("NewOrders")
            .gives("OrderResults"),
    ]
}

async fn place(mut call: Call) -> ApiResult<Reply> {
    let body = call.body().await?;
    let command = parse::<NewOrder>(&body)?.into_command()?;
    call.check_buyers(&command)?;
    let written = call.write(command).await?;
    let Answer::Order { order, .. } = &written.answer else { return Err(odd_answer(&written)) };
    let reply = show_written(&call, Success::Created, &written)?;
    Ok(reply.at(format!("{ORDERS}/{}", order.id.0)))
}

async fn place_many(mut call: Call) -> ApiResult<Reply> {
    let body = call.body().await?;
    let command = parse::<NewOrders>(&body)?.into_command()?;
    call.check_buyers(&command)?;
    let written = call.write(command).await?;
    let Answer::Orders(items) = &written.answer else { return Err(odd_answer(&written)) };
    let reply = batch(&call, items, &written);
    Ok(reply.written(written.index, written.replayed))
}

fn batch(call: &Call, items: &[ItemAnswer], written: &Written) -> Reply {
    let problems: Vec<Option<Problem>> = items.iter().map(|item| item.as_ref().err().map(Problem::from)).collect();
    let results = items.iter().zip(&problems).map(|(item, problem)| BatchItemView {
        status: problem.as_ref().map_or(Success::Created.status(), |problem| problem.code.status()).as_u16(),
        order: item.as_ref().ok().map(|order| OrderView::new(order, false, written.index, call.language)),
        problem: problem.as_ref().map(|problem| problem.view(ORDERS, written.trace, call.language)),
    });
    Reply::json(Success::Ok, &BatchView { results: results.collect(), log_index: written.index })
}
