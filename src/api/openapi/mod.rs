//! `GET /openapi.json`: describes the API in OpenAPI 3.1.
//!
//! The document is generated from the serialized structs, the table of errors, and one entry per operation.
//! Tests compare it with the router: every route and parameter is described, and random requests only get
//! responses that the document allows. `docs/openapi.json` is a copy.

pub(super) mod operation;
pub(super) mod operations;
mod parameters;

use std::collections::BTreeMap;
use std::sync::OnceLock;

use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value as Json, json};

use super::media;
use super::problem::ProblemDocument;
use super::routes::ROUTES;
use operation::{Generators, REQUEST_ID, RETRY_AFTER, header_of};

/// The place of the schemas within the document.
const SCHEMAS: &str = "/components/schemas";

/// `GET /openapi.json`
pub async fn openapi() -> Response {
    static TEXT: OnceLock<String> = OnceLock::new();
    let headers = [(CONTENT_TYPE, media::JSON), (CACHE_CONTROL, "no-cache")];
    (headers, TEXT.get_or_init(text).as_str()).into_response()
}

/// The document as text.
pub fn text() -> String {
    let mut text = serde_json::to_string_pretty(&document()).expect("a JSON value serializes");
    text.push('\n');
    text
}

fn document() -> Json {
    let mut generators = Generators {
        requests: SchemaSettings::draft2020_12().with(configure).for_deserialize().into_generator(),
        responses: SchemaSettings::draft2020_12().with(configure).for_serialize().into_generator(),
    };
    let mut paths: BTreeMap<String, Map<String, Json>> = BTreeMap::new();
    for route in ROUTES {
        for operation in route.operations {
            let described = operation.describe(route.path, route.access, &mut generators);
            let path = paths.entry(route.path.replace("{*", "{")).or_default();
            path.insert(operation.method.to_owned(), described);
        }
    }
    let problem = generators.responses.subschema_for::<ProblemDocument<'static>>();
    let mut schemas = generators.requests.take_definitions(true);
    schemas.extend(generators.responses.take_definitions(true));
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Reknit",
            "version": env!("CARGO_PKG_VERSION"),
            "license": { "name": "MIT OR Apache-2.0", "identifier": "MIT OR Apache-2.0" },
            "description": "A leaderless, eventually consistent key-value store. Every node can serve every request.",
        },
        "paths": paths,
        "components": {
            "schemas": schemas,
            "headers": {
                (REQUEST_ID.0): header_of(REQUEST_ID.1),
                (RETRY_AFTER.0): header_of(RETRY_AFTER.1),
            },
            "securitySchemes": {
                "token": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "Required if the node has tokens. Scopes: read, write, admin.",
                },
            },
            "responses": {
                "Problem": {
                    "description": "An error",
                    "content": { "application/problem+json": { "schema": problem } },
                },
            },
        },
    })
}

fn configure(settings: &mut SchemaSettings) {
    settings.definitions_path = SCHEMAS.into();
    settings.meta_schema = None;
}

#[cfg(test)]
mod tests;
