# Without this, the generator leaves out the responses with labels, packing slips and invoices.
content_type_overrides:
  application/pdf: application/octet-stream
  application/xml: application/octet-stream
