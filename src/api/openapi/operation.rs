//! One operation of the API, and its description in OpenAPI.

use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Map, Value as Json, json};

use crate::api::access::RouteAccess;
use crate::api::problem::{Code, ProblemDocument};
use crate::model::Key;
use crate::store::TokenScope;

/// A header of every response.
pub const REQUEST_ID: (&str, &str) =
    ("X-Request-Id", "The id of the request: the client's, or a generated one");
/// A header of responses to requests that can be retried.
pub const RETRY_AFTER: (&str, &str) = ("Retry-After", "Seconds to wait before a retry");

/// One method of one path.
pub struct ApiOperation {
    pub method: &'static str,
    /// The operation's name for code generators.
    pub id: &'static str,
    pub about: &'static str,
    pub parameters: &'static [&'static Parameter],
    pub body: Option<RequestBody>,
    pub responses: &'static [ResponseSpec],
    pub problems: &'static [&'static [Code]],
}

/// A query parameter or header of a request.
pub struct Parameter {
    pub name: &'static str,
    pub place: &'static str,
    pub about: &'static str,
    pub shape: fn() -> Json,
}

/// The body of a request.
pub struct RequestBody {
    pub media_type: &'static str,
    pub about: &'static str,
    pub shape: BodyShape,
    pub is_required: bool,
}

/// A successful response.
pub struct ResponseSpec {
    pub status: u16,
    pub about: &'static str,
    pub content: &'static [(&'static str, BodyShape)],
    pub headers: &'static [(&'static str, &'static str)],
}

impl ResponseSpec {
    /// A response without particular headers.
    pub const fn new(
        status: u16,
        about: &'static str,
        content: &'static [(&'static str, BodyShape)],
    ) -> ResponseSpec {
        ResponseSpec { status, about, content, headers: &[] }
    }
}

/// The form of a body.
#[derive(Clone, Copy)]
pub enum BodyShape {
    /// One JSON document.
    Json(fn(&mut SchemaGenerator) -> Schema),
    /// One JSON document per line or event.
    JsonStream(fn(&mut SchemaGenerator) -> Schema),
    /// Any bytes.
    Bytes,
}

/// The schema of a type.
pub fn of<T: JsonSchema>(generator: &mut SchemaGenerator) -> Schema {
    generator.subschema_for::<T>()
}

/// Collects the schemas of types that clients send and receive. The two schemas of a type differ if one of its fields
/// has a default, because requests may omit that field.
pub struct Generators {
    pub requests: SchemaGenerator,
    pub responses: SchemaGenerator,
}

impl ApiOperation {
    /// The operation as an OpenAPI operation object.
    pub(super) fn describe(&self, path: &str, access: RouteAccess, generators: &mut Generators) -> Json {
        let scope = access.scope(&self.method.to_uppercase().parse().expect("a method"));
        let mut described = json!({
            "operationId": self.id,
            "summary": self.about,
            "parameters": self.describe_parameters(path),
            "responses": self.describe_responses(generators, scope),
        });
        if let Some(scope) = scope {
            described["security"] = json!([{ "token": [scope.to_string()] }]);
        } else {
            described["security"] = json!([]);
        }
        if let Some(body) = &self.body {
            described["requestBody"] = json!({
                "description": body.about,
                "required": body.is_required,
                "content": { (body.media_type): content_of(body.shape, &mut generators.requests) },
            });
        }
        described
    }

    fn describe_parameters(&self, path: &str) -> Vec<Json> {
        let key = path.contains("{*key}").then(|| {
            json!({
                "name": "key",
                "in": "path",
                "required": true,
                "description": format!("1 to {} bytes, percent-encoded except for `/`", Key::BYTES_MAX),
                "schema": { "type": "string" },
            })
        });
        let others = self.parameters.iter().map(|parameter| {
            let Parameter { name, place, about, shape } = parameter;
            json!({ "name": name, "in": place, "description": about, "schema": shape() })
        });
        key.into_iter().chain(others).collect()
    }

    fn describe_responses(&self, generators: &mut Generators, scope: Option<TokenScope>) -> Json {
        let mut responses = Map::new();
        for response in self.responses {
            responses.insert(response.status.to_string(), response.describe(&mut generators.responses));
        }
        for (status, codes) in self.codes(scope) {
            let names: Vec<_> = codes.keys().copied().collect();
            let titles: Vec<_> =
                codes.iter().map(|(name, code)| format!("`{name}`: {}", code.title())).collect();
            let problem = generators.responses.subschema_for::<ProblemDocument<'static>>();
            let schema = json!({ "allOf": [problem, { "properties": { "code": { "enum": names } } }] });
            let text = titles.join("; ");
            // The status may have a response already: reads of concurrent values are described as a response with
            // status 409.
            let response =
                responses.entry(status.to_string()).or_insert_with(|| json!({ "description": text }));
            if self.method != "head" {
                response["content"]["application/problem+json"] = json!({ "schema": schema });
            }
            response["headers"][REQUEST_ID.0] = shared_header(REQUEST_ID.0);
            if codes.values().any(|code| code.retry_after().is_some()) {
                response["headers"][RETRY_AFTER.0] = shared_header(RETRY_AFTER.0);
            }
        }
        Json::Object(responses)
    }

    /// The errors by status, then by name.
    fn codes(&self, scope: Option<TokenScope>) -> BTreeMap<u16, BTreeMap<&'static str, Code>> {
        // Errors of the middleware.
        let guarded: &[Code] = match scope {
            Some(_) => &[Code::Unauthorized, Code::Forbidden, Code::Busy],
            None => &[],
        };
        let mut all: BTreeMap<u16, BTreeMap<_, _>> = BTreeMap::new();
        // Every request can cause a panic or have an invalid Host header.
        let always: &[Code] = &[Code::Internal, Code::BadHeader];
        let of_method: &[Code] =
            if matches!(self.method, "put" | "post") { &[Code::ContentEncoding] } else { &[] };
        for code in self.problems.iter().copied().flatten().chain(guarded).chain(always).chain(of_method) {
            all.entry(code.status().as_u16()).or_default().insert(code.name(), *code);
        }
        all
    }
}

impl ResponseSpec {
    fn describe(&self, generator: &mut SchemaGenerator) -> Json {
        let mut described = json!({ "description": self.about });
        let content = self.content.iter();
        let content: Map<_, _> =
            content.map(|(name, shape)| ((*name).to_owned(), content_of(*shape, generator))).collect();
        if !content.is_empty() {
            described["content"] = Json::Object(content);
        }
        described["headers"] = json!({ (REQUEST_ID.0): shared_header(REQUEST_ID.0) });
        for (name, about) in self.headers {
            described["headers"][*name] = header_of(about);
        }
        described
    }
}

/// Refers to a header that is described once for all operations.
fn shared_header(name: &str) -> Json {
    json!({ "$ref": format!("#/components/headers/{name}") })
}

/// A header with a description.
pub fn header_of(about: &str) -> Json {
    json!({ "description": about, "schema": { "type": "string" } })
}

/// `x-itemSchema` is `itemSchema` of OpenAPI 3.2, which 3.1 only allows as an extension.
fn content_of(shape: BodyShape, generator: &mut SchemaGenerator) -> Json {
    match shape {
        BodyShape::Json(schema) => json!({ "schema": schema(generator) }),
        BodyShape::JsonStream(schema) => {
            json!({ "schema": { "type": "string" }, "x-itemSchema": schema(generator) })
        }
        BodyShape::Bytes => json!({}),
    }
}
